import Catalogue
public import Operations
public import Primitives

extension Website: AccountAdministration {
    public func accounts() async throws -> [AccountView] {
        let (records, snapshot) = (store.current, try await node.current())
        return records.accounts.all.sorted { $0.name < $1.name }.map { view(of: $0, records, snapshot) }
    }

    public func perform(_ request: AccountRequest) async throws -> AccountView {
        let (snapshot, now) = (try await node.current(), now())
        if request.action == .remove { try await removeTree(of: store.current.account(named: request.name).name) }
        return try await store.change { records in
            var account: Account
            switch request.action {
            case .add:
                let hasOwner = records.accounts.all.contains { $0.role == .owner }
                account = Account(
                    name: try StableName.account(typed: request.name),
                    role: request.role ?? (hasOwner ? .publisher : .owner), limits: request.limits ?? AccountLimits())
                try self.refuseSourceName(account.name)
                try records.add(account, typedAs: request.name, at: snapshot.siteURL)
            case .reset:
                account = try records.account(named: request.name)
                (account.role, account.password) = (request.role ?? account.role, nil)
                records.accounts.save(account)
                records.endAccess(of: account.name)
                records.tokens.removeAll { $0.account == account.name }
            case .remove:
                account = try records.account(named: request.name)
                defer { records.remove(account) }
                return self.view(of: account, records, snapshot)
            }
            var view = self.view(of: account, records, snapshot)
            view.link = snapshot.signInURL + records.addAccessLink(for: account.name, at: now)
            view.linkExpires = now + AccessLink.lifetime
            return view
        }
    }

    public func stableNames() async throws -> [StableNameView] {
        let site = try await node.current().siteURL
        return store.current.index.byName
            .map { StableNameView(name: "\($0.key)", link: site + $0.key.path, file: $0.value.file) }
            .sorted { $0.name < $1.name }
    }

    public func assign(_ request: StableNameRequest) async throws -> StableNameView {
        let (name, snapshot) = (try StableName(checking: request.name), try await node.current())
        guard let posting = snapshot.posting(here: request.file) else {
            throw AdminError(.unknown, "This file is not posted here; post it first.")
        }
        guard posting.isPublic else {
            throw AdminError(
                .conflict,
                "This file is posted only for some people or nodes, and a stable name would show it to all; "
                    + "post it again with --replace.")
        }
        var view = StableNameView(name: "\(name)", link: snapshot.siteURL + name.path, file: posting.file)
        view.isNewAccount = try await addAccountIfMissing(name.account) ? true : nil
        guard name.isPath else {
            try await publish(posting, as: name, request)
            return view
        }
        guard try await apply(TreeChange(name, leadingTo: posting.file), mayNameAnyFile: true).missing.isEmpty else {
            throw AdminError(.conflict, "This file is not complete here; post it again.")
        }
        return view
    }

    private func publish(_ posting: Posting, as name: StableName, _ request: StableNameRequest) async throws {
        let old = request.isCorrection == true ? try store.current.corrected(by: name) : nil
        var new = Publication(
            of: posting, by: name.account, named: old?.name(forFileCalled: posting.name) ?? name.name, role: .listed,
            at: now())
        (new.title, new.summary) = try (
            PublishedText.title(request.title ?? ""), PublishedText.description(request.description ?? "")
        )
        new.media = try? await examine(new, posting)
        note(originalName: posting.name, in: &new)
        try await store.change { [new] records in
            try old.map { try records.replaceFile(of: $0.id, with: new, .own) } ?? records.add(new, .own)
        }
    }

    /// - Returns: whether the account is new.
    @discardableResult
    func addAccountIfMissing(_ name: String) async throws -> Bool {
        let site = try await node.recent().siteURL
        try refuseSourceName(name)
        return try await store.change { records in
            guard records.accounts[name] == nil else { return false }
            try records.add(Account(name: name, role: .publisher, limits: AccountLimits()), at: site)
            return true
        }
    }

    func refuseSourceName(_ name: String) throws(AdminError) {
        guard settings.sources()[name] != nil else { return }
        throw AdminError(.conflict, "“\(name)” is the name of a source of this node; choose another name.")
    }

    public func operatorPosted(_ file: FileID, wasPosted: Bool) async throws {
        node.forgetSnapshot()
        try await pathPostings.operatorPosted(file, wasPosted: wasPosted)
        guard store.read({ $0.index.byFile[file] != nil }) else { return }
        try await store.change { records in
            for publication in records.index.byFile[file] ?? [] {
                records.publications[publication.id]?.isOperatorsFile = true
                records.publications[publication.id]?.isWithdrawn = !wasPosted
                if publication.namesAccount != true { records.publications[publication.id]?.endsAt = nil }
            }
        }
    }

    func view(of account: Account, _ records: Records, _ snapshot: NodeSnapshot) -> AccountView {
        AccountView(
            name: account.name, role: account.role, hasPassword: account.password != nil, limits: account.limits,
            files: records.offered(by: account.name, snapshot).count(where: \.standsAlone)
                + (records.trees[account.name]?.paths ?? 0),
            stored: records.stored(by: account.name, snapshot), sent: allowances.sent(by: account.name))
    }
}
