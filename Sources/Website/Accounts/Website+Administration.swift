import Library
public import Operations
public import Primitives

extension Website: AccountAdministration {
    public func accounts() async throws -> [AccountView] {
        let (records, snapshot) = (library.records, try await node.current())
        return records.accounts.all.sorted { $0.name < $1.name }.map { view(of: $0, records, snapshot) }
    }

    public func perform(_ request: AccountRequest) async throws -> AccountView {
        let (snapshot, now) = (try await node.current(), now())
        guard request.action != .remove else {
            let before = library.records
            let account = try before.account(named: request.name)
            var view = view(of: account, before, snapshot)
            try await library.remove(account)
            view.ended = library.records.accessEnded(since: before, at: now)
            return view
        }
        return try await library.change { records in
            let before = records
            var (account, path) = (Account(name: "", role: .owner, limits: AccountLimits()), String?.none)
            if request.action == .welcome {
                path = try records.addOwnersLink(at: now)
            } else if request.action == .add {
                account = Account(
                    name: try StableName.account(typed: request.name), role: request.role ?? records.usualRole(at: now),
                    limits: request.limits ?? AccountLimits())
                try self.library.refuseSourceName(account.name)
                try records.add(account, typedAs: request.name, at: snapshot.siteURL(of: account.name))
            } else {
                account = try records.account(named: request.name)
                (account.role, account.password) = (request.role ?? account.role, nil)
                records.accounts.save(account)
                records.endAccess(of: account.name)
                records.tokens.removeAll { $0.account == account.name }
            }
            records.endOwnersLinkIfOwned()
            var view = self.view(of: account, records, snapshot)
            view.ended = records.accessEnded(since: before, at: now)
            view.link = snapshot.signInURL + (path ?? records.addAccessLink(for: account.name, at: now))
            view.linkExpires = now + AccessLink.lifetime
            return view
        }
    }

    public func stableNames() async throws -> [StableNameView] {
        let site = try await node.current().siteURL(of:)
        return library.records.index.byName
            .map { StableNameView(name: "\($0.key)", link: site($0.key.account) + $0.key.path, file: $0.value.file) }
            .sorted { $0.name < $1.name }
    }

    public func assign(_ request: StableNameRequest) async throws -> StableNameView {
        let (name, snapshot) = (try StableName(checking: request.name), try await node.current())
        guard snapshot.posting(here: request.file) != nil else { throw AdminError.notPosted }
        var view = StableNameView(
            name: "\(name)", link: snapshot.siteURL(of: name.account) + name.path, file: request.file)
        view.remark = snapshot.remark(onName: name.account)
        view.isNewAccount = try await addAccountIfMissing(name.account) ? true : nil
        try await library.assign(name, request)
        view.isHeldBack = name.isPath || library.read { $0.index.byName[name]?.file } == request.file ? nil : true
        return view
    }

    public func perform(_ change: TreeChange) async throws -> TreeView {
        if !change.files.isEmpty, !change.isDry { try await addAccountIfMissing(change.folder.account) }
        return try await FolderChoices(of: library).apply(change)
    }

    public func secrets() async throws -> SecretsView { try await FolderChoices(of: library).view(withHeldBack: true) }

    public func perform(_ request: SecretsRequest) async throws -> SecretsView {
        try await FolderChoices(of: library).perform(request)
    }

    public func stage(_ files: TreeUpload, for account: String) async throws -> [FileID] {
        try await library.stage(files, for: account)
    }

    public func file(at name: StableName) async throws -> FileID { try await library.file(at: name) }

    /// - Returns: whether the account is new.
    @discardableResult
    func addAccountIfMissing(_ name: String) async throws -> Bool {
        let site = try await node.recent().siteURL(of: name)
        try library.refuseSourceName(name)
        return try await library.change { records in
            guard records.accounts[name] == nil else { return false }
            try records.add(Account(name: name, role: .publisher, limits: AccountLimits()), at: site)
            return true
        }
    }

    func view(of account: Account, _ records: Records, _ snapshot: NodeSnapshot) -> AccountView {
        AccountView(
            name: account.name, role: account.role, hasPassword: account.password != nil, limits: account.limits,
            files: records.offered(by: account.name, snapshot).count(where: \.standsAlone)
                + (records.trees[account.name]?.paths ?? 0),
            stored: records.stored(by: account.name, snapshot), sent: library.allowances.sent(by: account.name))
    }
}
