import Catalogue
import Drawing
import Edge
import Foundation
import Library
import Operations
import Primitives

// The form that changes a publication. A field that a program leaves out stays as it is, except for the first three.
extension Visit {
    func detailsForm(of publication: Publication, _ snapshot: NodeSnapshot) -> Markup {
        let (episode, present) = (publication.episode ?? EpisodeDetails(), audience(of: publication, snapshot))
        let number: Markup = #"type="number" min="0""#
        let numbers: Markup = """
            <div class="row"><div>\(markup: field("Season", "season", value: episode.season?.description ?? "", number))</div>\
            <div>\(markup: field("Episode", "number", value: episode.number?.description ?? "", number))</div>\
            \(markup: choice("Kind", "kind", EpisodeDetails.Kind.allCases.map { ($0.rawValue, $0.rawValue.capitalized) }, chosen: episode.kind.rawValue))</div>
            """
        let feedChoices = [
            ("automatic", "Unless it only accompanies episodes"), ("always", "Always"), ("never", "Never"),
        ]
        let fields: [Markup?] = [
            field("Title", "title", value: publication.title), descriptionField(publication.summary),
            collectionField(of: publication.account, chosen: publication.collection),
            PlayerKind(publication.shownType).map { _ in numbers },
            choice(
                "Audience", "audience", (present.isEmpty ? [("", "As it is")] : []) + audiences(snapshot),
                chosen: present),
            dateField(publication.dateInForm), shownValue(of: "audience", present),
            shownValue(of: "date", publication.dateInForm?.fieldText(in: site.settings.timeZone()) ?? ""),
            choice("The link expires", "days", lifetimes(endingAt: publication.endsAt), chosen: ""),
            field("Copies on other nodes", "copies", value: "\(publication.copies ?? snapshot.facts.replicas)", number),
            choice("In the feed", "inFeed", feedChoices, chosen: (publication.feedChoice ?? .always).rawValue),
            field(
                "Web page", "webPage", value: episode.webPage ?? "",
                hint: "If apps should link to a page on another site."),
            imageField(publication.image, snapshot),
            fileField(
                "Replace the file", "file",
                hint: "For a correction. It stays the same episode, with its date, notes and statistics."),
            extrasField(episode.extras),
        ]
        let form = postForm(
            to: "/-/files/\(publication.id)", hasFiles: true, "\(each: fields.compactMap(\.self))", button: "Save")
        return #"<div id="details">\#(markup: .section("Details", nil, form))</div>"#
    }

    /// An old tab must not publish what was hidden in another one. See `Form.isEdited`.
    private func shownValue(of field: String, _ value: String) -> Markup {
        let name = Form.shownPrefix + field
        return .hidden(name, refusal.flatMap { $0.entered.has(name) ? $0.entered[name] : nil } ?? value)
    }

    func lifetimes(endingAt end: WallTime?) -> [(value: String, text: String)] {
        (end.map { [("", "On \($0.shownDate)"), ("never", "Never")] } ?? [("", "Never")])
            + [("1", "After a day"), ("7", "After a week"), ("30", "After 30 days"), ("365", "After a year")]
    }

    func audiences(_ snapshot: NodeSnapshot) -> [(value: String, text: String)] {
        [
            ("everybody", "Everybody: on your page and in your feed"), ("draft", "Draft: not listed yet"),
            ("private", "Only people with the link"),
        ]
            + (account.role == .owner ? snapshot.facts.lists.keys.sorted() : []).map {
                (PublishingOptions.listPrefix + $0, "People with the link; copies only at “\($0)”")
            }
    }

    /// Empty if it is none of `audiences`.
    private func audience(of publication: Publication, _ snapshot: NodeSnapshot) -> String {
        if publication.file.isPrivate { return "private" }
        if publication.role == .listed { return publication.hold == .draft ? "draft" : "everybody" }
        let list = snapshot.facts.lists.keys.sorted().first {
            snapshot.facts.lists[$0].map(Set.init) == publication.list.map(Set.init)
        }
        return list.flatMap { account.role == .owner ? PublishingOptions.listPrefix + $0 : nil } ?? ""
    }

    func changePublication() async throws -> WebResponse {
        let old = try ownPublication()
        guard old.standsAlone else { throw HTTPError.notFound }
        return try await withFiles(
            limit: 2, each: { $0 == "file" ? .max : Publication.imageLimit },
            { form, files in
                try await saving(
                    form, or: { try await $0.publicationPage() }, { try await change(old, by: form, files) })
            })
    }

    private func change(_ old: Publication, by form: Form, _ files: [Upload]) async throws -> WebResponse {
        let (snapshot, now) = (try await site.node.current(), site.now())
        let edited = try edited(old, by: form, usualCopies: snapshot.facts.replicas)
        guard !old.hasEnded(at: now) else { throw AdminError(.gone, "This file was withdrawn, or has expired.") }
        let (file, present) = (files.first { $0.field == "file" }, audience(of: old, snapshot))
        // What is saved in an old tab is no more public than that tab says.
        let staysHidden = present != "everybody" && !form.isEdited("audience")
        let wanted = form["audience"].isEmpty || staysHidden ? present : form["audience"]
        guard file?.offset != 0 else {
            throw AdminError(.unusable, "This file is empty; choose another.", field: "file")
        }
        var options = PublishingOptions(replacing: old, withFileCalled: file?.options.name ?? old.name)
        (options.date, options.isDraft) = (edited.date, wanted == "draft" ? true : nil)
        if wanted != present, Set([wanted, present]) != ["draft", "everybody"] {
            try options.choose(audience: wanted, by: account, snapshot)
            options.changesAudience = true
        }

        for image in files where image.field != "file" { _ = try await ending(ofImage: image) }
        // An account at its limit can still make a file private.
        if file == nil,
            site.library.allowances.sent(by: old.account) + old.length > records.accounts[old.account]?.limits.allowance
                ?? .max
        {
            options.replicas = 0
        }
        // If this is interrupted, no companion is more public than its episode.
        let companions = options.changesAudience == true ? records.companions(of: old) : []
        // A private one keeps its link, unless the episode becomes public.
        let following = companions.filter { options.role == .listed ? $0.role != .listed : !$0.file.isPrivate }
        if options.changesAudience == true {
            let keepsImage = form["removeImage"].isEmpty && !files.contains { $0.field != "file" }
            try await refuseIfDamaged(
                (file == nil ? [old] : []) + following, image: options.isPrivate && keepsImage ? old.image : nil,
                attachments: options.isPrivate ? old.attachments ?? [] : [])
        }
        if old.role == .listed, !companions.isEmpty {
            try await site.library.change { $0.noteHiddenByThemselves(among: companions) }
        }
        if options.role != .listed { try await give(following, audienceOf: options) }
        if let file {
            let owner = old.account
            try await site.library.change { $0.uploads[file.id]?.account = owner }
            _ = try await publish(file, with: options)
        } else if options.changesAudience == true {
            _ = try await site.library.publish(site.library.open(old), for: old.account, with: options)
        }
        try await replaceImage(
            form, files.filter { $0.field != "file" }, isPrivate: !["draft", "everybody"].contains(wanted),
            isDraft: wanted == "draft" || edited.date ?? now > now
        ) { records, replace in
            guard var new = records.publications[old.id], !new.isWithdrawn else { return }
            (new.title, new.summary, new.collection) = (edited.title, edited.summary, edited.collection)
            (new.episode, new.feedChoice) = (edited.episode, edited.feedChoice)
            if file != nil { new.episode?.statedSeconds = nil }
            (new.date, new.endsAt) = (edited.date, edited.endsAt)
            if edited.copies != old.copies { new.copies = edited.copies }
            new.schedule(asDraft: wanted == "draft", at: now)
            replace(&new.image)
            records.save(withEarlierVersions: new)
        }
        guard options.changesAudience == true else { return .redirect(to: "/-/files/\(old.id)", .saved) }
        if options.role == .listed { try await give(following, audienceOf: options) }
        if options.isPrivate {
            try await hideImage(of: old.id)
            try await hideAttachments(of: old.id)
        }
        let isStillPublic = try await site.node.current().posting(here: old.file) != nil && options.isPrivate
        return .redirect(to: "/-/files/\(old.id)", isStillPublic ? .shared : .saved)
    }

    /// Verifies what another audience gets a copy of, before anything is changed.
    private func refuseIfDamaged(_ files: [Publication], image: String?, attachments: [String]) async throws {
        let all = site.library.records.publications
        func ifPublic(_ id: String) -> Publication? { all[id].flatMap { $0.file.isPrivate ? nil : $0 } }
        var copied = files.map { ($0, "“\($0.name)”", "upload it with “Replace the file” on its page") }
        if let image = image.flatMap(ifPublic) { copied.append((image, "The image", "replace or remove it")) }
        copied += attachments.compactMap(ifPublic).map { ($0, "An imported attachment", "import the show again") }
        for (file, subject, remedy) in copied where !file.isWithdrawn {
            guard try await !site.library.isIntact(file) else { continue }
            throw AdminError(
                .conflict,
                "\(subject) is damaged or missing on the server, so nothing was changed. If another node has a copy, "
                    + "try again in a few minutes; otherwise \(remedy).")
        }
    }

    private func give(_ companions: [Publication], audienceOf episode: PublishingOptions) async throws {
        for companion in companions {
            var options = episode
            (options.name, options.replaces) = (companion.name, companion.id)
            _ = try await site.library.publish(site.library.open(companion), for: companion.account, with: options)
        }
    }

    private func hideImage(of id: String) async throws {
        let all = site.library.records.publications
        guard let image = all[id]?.image.flatMap({ all[$0] }), !image.file.isPrivate, !image.isWithdrawn else { return }
        let hidden = try await site.library.publish(
            site.library.open(image), for: image.account,
            with: PublishingOptions(name: image.name, isPrivate: true, isImage: true))
        try await site.library.change { records in
            records.publications[id]?.image = hidden.id
            records.withdraw(ifUnused: image.id)
        }
    }

    private func hideAttachments(of id: String) async throws {
        let all = site.library.records.publications
        let files = (all[id]?.attachments ?? []).compactMap { all[$0] }.filter { !$0.file.isPrivate && !$0.isWithdrawn }
        var moved: [(old: FileLink, new: FileLink, ids: (old: String, new: String))] = []
        // A file of chapters has the links of its pictures, so these come first.
        for file in files.sorted(by: { $0.attachments == nil && $1.attachments != nil }) {
            var content = try await site.library.open(file)
            if file.attachments != nil {
                let text = String(decoding: try await content.prefix(.max), as: UTF8.self)
                content = LocalFile(Array(moved.reduce(text) { $0.replacing($1.old.path, with: $1.new.path) }.utf8))
            }
            let pictures = file.attachments?.map { old in moved.first { $0.ids.old == old }?.ids.new ?? old }
            let hidden = try await site.library.publish(
                content, for: file.account, with: PublishingOptions(name: file.name, isPrivate: true, isImage: true)
            ) { $0.attachments = pictures }
            let snapshot = try await site.node.current()
            guard let old = file.link(in: snapshot), let new = hidden.link(in: snapshot) else { continue }
            moved.append((old, new, (file.id, hidden.id)))
        }
        guard !moved.isEmpty else { return }
        try await site.library.change { [moved] records in
            guard var publication = records.publications[id], var episode = publication.episode else { return }
            publication.attachments?.removeAll { id in moved.contains { $0.ids.old == id } }
            Attachments.Changes(moved: moved.map { ($0.old.path, $0.new.path, $0.ids.new) })
                .apply(to: &publication.summary, &episode.extras, &publication.attachments)
            publication.episode = episode
            records.publications.save(publication)
            for file in moved { records.withdraw(ifUnused: file.ids.old) }
        }
    }

    private func edited(_ old: Publication, by form: Form, usualCopies: Int) throws -> Publication {
        var (new, episode, zone) = (old, old.episode ?? EpisodeDetails(), site.settings.timeZone())
        (new.title, new.summary) = try form.texts(after: (old.title, old.summary))
        try records.checkRoom(forDescription: new.summary, replacing: old.summary, by: old.account)
        new.collection = try form.collection(of: old.account, in: records)
        let staysHeld = old.hold != nil && !form.isEdited("date")
        // The field has no seconds.
        new.date =
            form.has("date") && !staysHeld && form["date"] != old.dateInForm?.fieldText(in: zone)
            ? try form.date(in: zone) : old.dateInForm
        if form["days"] == "never" {
            new.endsAt = nil
        } else if let days = try form.number("days", in: 1...36_500) {
            new.endsAt = max(site.now(), new.date ?? site.now()) + .seconds(days * 86_400)
        }
        if form["copies"] != "\(old.copies ?? usualCopies)" {
            new.copies = try form.number("copies", in: 0...PublishingOptions.replicasLimit(for: account)) ?? old.copies
        }
        if let end = new.endsAt, let date = new.date, date >= end {
            throw AdminError(.unusable, "This file expires on \(end.shownDate); choose an earlier date.", field: "date")
        }
        new.feedChoice = Publication.FeedChoice(rawValue: form["inFeed"]) ?? old.feedChoice
        if form.has("season") { episode.season = try form.number("season", in: EpisodeDetails.numbers) }
        if form.has("number") { episode.number = try form.number("number", in: EpisodeDetails.numbers) }
        if form.has("webPage"), form["webPage"] != episode.webPage { episode.webPage = try form.url("webPage") }
        if form.has("removeExtras") { episode.extras = nil }
        if new.title != old.title { episode.shortTitle = nil }
        episode.kind = EpisodeDetails.Kind(rawValue: form["kind"]) ?? episode.kind
        new.episode = episode
        return new
    }

    /// Posts the form's image if it has one, saves a change, and withdraws the image that is then unused.
    /// - Parameter change: calls its second argument with the place where the image's ID is stored.
    func replaceImage(
        _ form: Form, _ files: [Upload], isPrivate: Bool = false, isDraft: Bool = false,
        change: @escaping @Sendable (inout Records, _ replace: (inout String?) -> Void) -> Void
    ) async throws {
        let new = files.isEmpty ? nil : try await publish(image: files[0], isPrivate: isPrivate, isDraft: isDraft)
        let isReplaced = new != nil || !form["removeImage"].isEmpty
        try await site.library.change { records in
            var other = new
            change(&records) { image in if isReplaced { swap(&image, &other) } }
            records.withdraw(ifUnused: other)
        }
    }
}

extension Publication {
    fileprivate var dateInForm: WallTime? { hold == nil ? shownDate : date }
}
