import Allowance
import Operations
import Primitives

// What `post` tells the user.
extension PostCommand {
    /// - Parameter mayHaveCopies: whether a known file of the same length has copies. The node can tell whether the two
    ///   files are the same only after it has read the new one.
    static func lines(_ estimate: EstimateView, of what: String, mayHaveCopies: Bool = false) -> [String] {
        let room = estimate.fitsDisk ? " of the \(estimate.freeDisk) that can still be stored here" : ""
        var lines = ["\(what): \(estimate.length)\(room)."]
        guard estimate.replicas > 0 else { return lines + ["No copies on other nodes."] }
        let share = HumanReadable.percent(estimate.sentFromHere, of: estimate.share)
        let all = estimate.replicas == 1 ? "" : " (\(estimate.copies) in all)"
        lines.append(
            "\(HumanReadable.count(estimate.replicas, "copy", "copies")) on other nodes\(all): "
                + "about \(estimate.sentFromHere) sent from here"
                + (estimate.share < BillingTerms.unlimited
                    ? ", \(share) of this period's share of \(estimate.share)" : "")
                + (mayHaveCopies ? ", unless they exist already." : "."))
        if !estimate.fitsPeriod {
            lines.append(
                "Only \(estimate.remainingForReplication) is left for copies until "
                    + "\(HumanReadable.time(estimate.dayEnds ?? estimate.periodEnds)), so some copies will have to wait."
            )
        } else if estimate.waitsForReaders == true, !mayHaveCopies {
            lines.append(
                "That is more than this node spends on files without readers, so some copies wait for readers or for the "
                    + "end of the period; with --wait, they are made now.")
        }
        if estimate.otherMembers < estimate.replicas {
            lines.append(
                "\(HumanReadable.count(estimate.otherMembers, "other member is", "other members are")) alive now, and "
                    + "each can hold one copy; more copies follow when others join.")
        }
        return lines
    }

    /// Explains which links work and when the file expires, if the same content was already posted here.
    /// - Parameter mediaType: the type that this command requested.
    static func sentences(
        _ earlier: EarlierPostView, _ view: PostedView, asking mediaType: String, option: String = ""
    ) -> String {
        let name = "“\(earlier.name.printable)”"
        var sentences: [String] = []
        if view.name == earlier.name {
            sentences.append("\(name) was already posted here, and takes no extra space.")
            if mediaType != earlier.mediaType { sentences.append("Its type stays \(earlier.mediaType).") }
        } else {
            sentences.append("This content was already posted here as \(name), and takes no extra space.")
            sentences.append(
                "\(earlier.link) works as well, and \(unposting(earlier.name, option)) ends all links to it.")
        }
        sentences.append(end(earlier))
        if let listed = earlier.listed {
            sentences.append(
                "As before, only the nodes on a list may hold copies "
                    + "(\(HumanReadable.count(listed, "other node", "other nodes"))); to allow every member, use --replace "
                    + "without --to.")
        }
        if view.kept != nil { sentences.append("To change that, post it with --replace.") }
        return sentences.joined(separator: " ")
    }

    /// Explains that the file keeps the narrower audience of an earlier claim.
    static func sentences(keeping claim: ClaimView, _ view: PostedView, isNamed: Bool) -> String {
        let limits = [
            claim.isDraft == true ? "is not published yet" : nil, view.isPrivate == true ? "is private" : nil,
            claim.holders.map { _ in "has copies only on a list" },
            view.isHeldByName == true ? nil : claim.expires.map { "expires at \(HumanReadable.time($0))" },
        ].compactMap(\.self)
        guard view.isHeldByName != true else {
            return "\(claim.shownName) \(HumanReadable.list(limits)), so this file is held back in the same way; to "
                + "change that, open its page on the website."
        }
        return (view.repaired == nil ? "This is" : "The lost file is whole again. It is")
            + " \(claim.shownName), which \(HumanReadable.list(limits)). That stays as it is; "
            + (isNamed
                ? "to change it, open its page on the website." : "for a link without these limits, add --replace.")
    }

    /// Explains that other claims share the file.
    /// - Parameter isNamed: whether the file gets a stable name, which may be among the others and have an expiry.
    static func sentences(beside others: [ClaimView], _ view: PostedView, isNamed: Bool) -> String {
        guard others.contains(where: { $0.isDraft != true }) else {
            return
                "This content is waiting here to be published as \(others.names). That stays as it is, but everybody with this "
                + "link can download it now, and members may hold copies."
        }
        let same = others.first { other in
            FileLink(other.link).map { $0.account == nil && [$0.name, other.postedAs].contains(view.name) } == true
        }
        if let same, !isNamed {
            return
                "This is also the link of \(same.shownName). As long as that lasts, its expiry, list and budget apply, and "
                + "not yours. To change these, post with --as; for a link with terms of its own, use --name."
        }
        let end = view.expires.map { "expires at \(HumanReadable.time($0))" } ?? "never expires"
        let isOpen = others.contains { $0.holders == nil && $0.isDraft != true }
        return "This content is already published here as \(others.names), and takes no extra space. "
            + (isNamed
                ? "Each name has its own expiry, list and budget.\(view.expires == nil ? "" : " This one \(end).")"
                : "That stays as it is\(isOpen ? ", so every member may hold a copy" : ""). This link \(end).")
    }

    /// Explains what replacing an earlier posting has changed.
    static func sentences(replacing earlier: EarlierPostView, _ view: PostedView, option: String = "") -> String {
        let (before, now) = ("“\(earlier.name.printable)”", "“\(view.name.printable)”")
        let sentences =
            view.name == earlier.name
            ? ["This replaces the earlier settings of \(before); its link stays the same."]
            : [
                "This content was posted here as \(before) before, and is now called \(now).",
                "\(earlier.link) works as well, and \(unposting(view.name, option)) ends all links to it.",
            ]
        return (sentences + [end(earlier)]).joined(separator: " ")
    }

    /// Whether the file has all the copies that are wanted or possible.
    static func hasCopies(_ file: FileView) -> Bool {
        file.replicas > 0 && file.replicas >= min(file.replicasWanted, file.replicasPossible ?? file.replicasWanted)
    }

    /// For a private file, says which earlier links have ended, or that its content still has a public link.
    static func remark(onOtherLinksOf view: PostedView, option: String = "") -> String? {
        if let link = view.openLink {
            return "Everybody can still open the same content at \(link); `\(program) unpost\(option) \(link)` ends "
                + "that."
        }
        return view.endedLinks.map { links in
            "The earlier \(links.count == 1 ? "link" : "links") \(HumanReadable.list(links)) "
                + (links.count == 1 ? "has ended." : "have ended.")
        }
    }

    /// Points out earlier files with the same name: a changed file is a new file, and the old one stays online.
    /// - Parameter isCut: whether there may be more namesakes than `files` has.
    static func remark(
        onNamesakesOf view: PostedView, among files: [FileView], isCut: Bool = false, option: String = ""
    ) -> String? {
        let others = files.filter {
            $0.isPostedHere && $0.id != view.id && $0.link != view.openLink
                && ($0.name == view.name || $0.otherNames?.contains(view.name) == true)
        }
        guard let other = others.first else { return nil }
        guard others.count > 1 else {
            if other.isPrivate == true, FileLink(other.link)?.file == view.id {
                return "The same content is also posted as a private file, and everybody can open it at this link now."
            }
            return "Another file with this name (\(other.length), posted \(HumanReadable.time(other.postedAt))) is "
                + "still online under its own link; `\(program) unpost\(option) \(other.letters)` withdraws it."
        }
        let ending =
            others.count <= 5
            ? "`\(program) unpost\(option) \(others.map(\.letters).joined(separator: " "))` withdraws them."
            : "`\(program) list\(option)` shows them; withdraw each with `\(program) unpost\(option)` and the first letters of its ID."
        let count = isCut ? "At least \(others.count)" : "\(others.count)"
        return "\(count) other files with this name are still online under their own links; \(ending)"
    }

    private static func unposting(_ name: String, _ option: String) -> String {
        "`\(program) unpost\(option) \(DataOption.quoted(name))`"
    }

    private static func end(_ earlier: EarlierPostView) -> String {
        switch (earlier.expires.map { HumanReadable.time($0) }, earlier.expiresNow.map { HumanReadable.time($0) }) {
        case (nil, nil): "It never expires, as before."
        case (let before?, nil): "It no longer expires; before, it would have expired at \(before)."
        case (let before?, let now?) where before == now: "It expires at \(now), as before."
        case (let before?, let now?): "It now expires at \(now), not at \(before)."
        case (nil, let now?): "It now expires at \(now); before, it never expired."
        }
    }
}
