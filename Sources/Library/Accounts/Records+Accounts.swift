public import Operations
public import Primitives
public import Storage

// The rules for accounts, their links and their sessions.
extension Records {
    public func account(named name: String) throws(AdminError) -> Account {
        guard let account = accounts[try StableName.account(typed: name)] else {
            throw AdminError(
                .unknown, "There is no account “\(name.excerpt)”; `\(program) account list` shows all of them.")
        }
        return account
    }

    /// The name of the account that a part of a path means.
    public func account(inPath segment: String) -> String? {
        let lower = segment.lowercased()
        return (accounts[lower] ?? accounts.all.first { $0.typedName == lower })?.name
    }

    /// - Parameter site: the URL that the account's links begin with.
    public mutating func add(_ account: Account, typedAs text: String? = nil, at site: String) throws(AdminError) {
        var account = account
        let title = try PublishedText.title(text ?? account.name)
        if title.lowercased() != account.name { account.typedName = title.lowercased() }
        guard accounts[account.name] == nil else {
            throw AdminError(
                .conflict, "There is already an account “\(account.name)”; choose another name.", field: "name")
        }
        try checkRoom(forAccount: account.name)
        accounts.save(account)
        channels.save(Channel(account: account.name, collection: nil, title: title, at: site))
        registration.retiredNames.removeAll { $0 == account.name }
    }

    func checkRoom(forAccount name: String) throws(AdminError) {
        guard accounts[name] == nil, accounts.all.count >= Account.limit else { return }
        throw AdminError(.conflict, "This node has \(Account.limit) accounts, and takes no more.")
    }

    /// Removes an account with its pages, feeds and stable names.
    public mutating func remove(_ account: Account) {
        endAccess(of: account.name)
        accounts[account.name] = nil
        trees[account.name] = nil
        pathChoices[account.name] = nil
        tokens.removeAll { $0.account == account.name }
        channels.removeAll { $0.account == account.name }
        publications.removeAll { $0.account == account.name }
        uploads.removeAll { $0.account == account.name }
        registration.retiredNames = (registration.retiredNames + [account.name]).suffix(Account.limit)
    }

    /// Ends an account's password, sessions and links.
    public mutating func endAccess(of name: String) {
        accounts[name]?.password = nil
        sessions.removeAll { $0.account == name }
        accessLinks.removeAll { $0.account == name }
    }

    /// A sentence for each kind of access that earlier records have and these lack; nil if there is none.
    public func accessEnded(since old: Records, at now: WallTime) -> [String]? {
        let tokens = old.tokens.all.count { self.tokens[$0.key] == nil }
        let sessions = old.sessions.all.count { self.sessions[$0.key] == nil && $0.expires > now }
        let links = old.accessLinks.all.filter { accessLinks[$0.key] == nil && $0.expires > now }
        let sentences = [
            tokens > 0
                ? "\(HumanReadable.count(tokens, "token has", "tokens have")) ended; build jobs cannot publish until they get a new one."
                : nil,
            sessions > 0 ? "\(HumanReadable.count(sessions, "browser is", "browsers are")) signed out." : nil,
            links.contains { $0.account != nil } ? "The earlier link for choosing a password has ended." : nil,
            links.contains { $0.isForOwner == true } ? "The link for the owner's first sign-in has ended." : nil,
        ].compactMap(\.self)
        return sentences.isEmpty ? nil : sentences
    }

    /// - Parameter account: nil for an invite.
    /// - Returns: the link's path.
    public mutating func addAccessLink(
        for account: String?, limits: AccountLimits = .init(), isForOwner: Bool? = nil, at now: WallTime
    )
        -> String
    {
        let secret = Secret.make()
        accessLinks.save(
            AccessLink(
                key: Secret.hash(secret), account: account, limits: limits, expires: now + AccessLink.lifetime,
                isForOwner: isForOwner))
        return "/-/welcome/\(secret)"
    }

    public var hasOwner: Bool { accounts.all.contains { $0.role == .owner } }

    /// Makes the link for the owner's first sign-in, in place of an earlier one. Returns its path.
    public mutating func addOwnersLink(at now: WallTime) throws(AdminError) -> String {
        guard !hasOwner else { throw AdminError(.conflict, "This node has an owner already.") }
        accessLinks.removeAll { $0.isForOwner == true }
        return addAccessLink(for: nil, isForOwner: true, at: now)
    }

    /// That of an account which a command adds without naming one.
    public func usualRole(at now: WallTime) -> AccountRole {
        hasOwner || accessLinks.all.contains { $0.isForOwner == true && $0.expires > now } ? .publisher : .owner
    }

    public mutating func endOwnersLinkIfOwned() {
        if hasOwner { accessLinks.removeAll { $0.isForOwner == true } }
    }

    public func accessLink(secret: String, at now: WallTime) -> AccessLink? {
        accessLinks[Secret.hash(secret)].flatMap { $0.expires > now ? $0 : nil }
    }

    /// - Returns: the secret for the browser's cookie.
    public mutating func addSession(of account: String, at now: WallTime) -> String {
        let earlier = sessions.all.filter { $0.account == account }.sorted { $0.expires > $1.expires }
        for session in earlier.dropFirst(Session.limit - 1) { sessions[session.key] = nil }
        let secret = Secret.make()
        sessions.save(
            Session(key: Secret.hash(secret), account: account, token: Secret.make(), expires: now + Session.lifetime))
        return secret
    }

    mutating func removeExpired(at now: WallTime) {
        sessions.removeAll { $0.expires <= now }
        accessLinks.removeAll { $0.expires <= now }
        uploads.removeAll { $0.expires <= now }
        traffic.removeAll { $0.day < now.day - TrafficSample.keptDays }
    }
}

extension Database {
    /// `Records.addOwnersLink` for a node that does not run.
    public func addOwnersLink(at now: WallTime) throws -> String {
        var records = try Records(websiteRecords())
        let path = try records.addOwnersLink(at: now)
        try write(website: records.takeChanges())
        return path
    }
}

extension Library {
    public func refuseSourceName(_ name: String) throws(AdminError) {
        guard sources.settings[name] != nil else { return }
        throw AdminError(.conflict, "“\(name)” is the name of a source of this node; choose another name.")
    }
}
