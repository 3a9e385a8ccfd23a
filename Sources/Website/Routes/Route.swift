import Edge

/// A method and a path that the website answers, and who may use them.
struct Route: Sendable {
    enum Access: String, Sendable {
        case anyone
        /// Anyone, but only on a connection that is safe for passwords.
        case signingIn
        case publisher
        /// A publisher, or a program with its token.
        case program
        case owner
    }

    /// The kind of a request's body. It decides where the session's token is.
    enum Body: Sendable {
        case none
        /// The token is a field.
        case form
        /// The token is the first part.
        case multipart
        /// The bytes of an upload, if there are any. The token is in the header field `Potluck-Token`.
        case bytes
    }

    let method: String
    /// A segment that begins with a colon stands for any text, and a last one with a star for one or more segments.
    let path: String
    let access: Access
    let body: Body
    let respond: @Sendable (Visit) async throws -> WebResponse
    private let segments: [String]

    init(
        _ method: String, _ path: String, _ access: Access, _ body: Body = .none,
        _ respond: @escaping @Sendable (Visit) async throws -> WebResponse
    ) {
        self.method = method
        self.path = path
        self.access = access
        self.body = body
        self.respond = respond
        segments = path.split(separator: "/").map(String.init)
    }

    var hasDescription: Bool { body == .form && path == "/-/uploads/:id" }

    /// The segments that take the place of the variables; nil if the path is another one.
    func parameters(in path: [String]) -> [String]? {
        guard path.count == segments.count || path.count > segments.count && segments.last == "*path" else {
            return nil
        }
        var parameters: [String] = []
        for (own, given) in zip(segments, path) {
            if own.utf8.first == UInt8(ascii: ":") {
                guard given != "-" || own != ":account" else { return nil }
                parameters.append(given)
            } else if own != given, own != "*path" {
                return nil
            }
        }
        return parameters
    }

    /// All routes; the first that matches applies. `deploy/website.md` has the same table, and a test compares them.
    static let all: [Route] = [
        Route("GET", "/", .anyone) { try await $0.frontPage() },
        Route("GET", "/f/:file", .anyone) { try await $0.readersFilePage() },
        Route("GET", "/robots.txt", .anyone) { try $0.robots() },
        Route("GET", "/-/oembed", .anyone) { try await $0.embedding() },
        Route("GET", "/-/page", .anyone) { try await $0.pageOfPath() },
        Route("GET", "/-/holders", .anyone) { try await $0.holdersPage() },
        Route("GET", "/-/mirrors", .anyone) { try await $0.mirrorsPage() },
        Route("GET", "/-/player", .anyone) { try await $0.embeddedPlayer() },
        Route("GET", "/-/assets/:name", .anyone) { try Asset.response(named: $0.parameters[0]) },

        Route("GET", "/-/sign-in", .signingIn) { $0.signInPage() },
        Route("POST", "/-/sign-in", .signingIn, .form) { try await $0.signIn() },
        Route("GET", "/-/register", .signingIn) { try $0.welcomePage() },
        Route("POST", "/-/register", .signingIn, .form) { try await $0.welcome() },
        Route("GET", "/-/welcome/:secret", .signingIn) { try $0.welcomePage() },
        Route("POST", "/-/welcome/:secret", .signingIn, .form) { try await $0.welcome() },
        Route("POST", "/-/sign-out", .publisher, .form) { try await $0.signOut() },
        Route("GET", "/-/account", .publisher) { try await $0.ownAccountPage() },
        Route("POST", "/-/account", .publisher, .form) { visit in
            try await visit.saving(visit.form, or: { try await $0.ownAccountPage() }, visit.changePassword)
        },
        Route("GET", "/-/tokens", .publisher) { $0.tokensPage() },
        Route("POST", "/-/tokens", .publisher, .form) { visit in
            try await visit.saving(visit.form, or: { $0.tokensPage() }, visit.changeTokens)
        },

        Route("POST", "/-/uploads", .publisher, .bytes) { try await $0.createUpload() },
        Route("HEAD", "/-/uploads/:id", .publisher) { try await $0.uploadOffset() },
        Route("PATCH", "/-/uploads/:id", .publisher, .bytes) { try await $0.continueUpload() },
        Route("POST", "/-/uploads/:id", .publisher, .form) { try await $0.describeUpload() },
        Route("DELETE", "/-/uploads/:id", .publisher, .bytes) { try await $0.discardUpload() },
        Route("POST", "/-/uploads/:id/discard", .publisher, .form) { try await $0.discardUpload() },
        Route("POST", "/-/files", .publisher, .multipart) { try await $0.uploadForm() },
        Route("GET", "/-/files/:id", .publisher) { try await $0.publicationPage() },
        Route("POST", "/-/files/:id", .publisher, .multipart) { try await $0.changePublication() },
        Route("GET", "/-/files/:id/events", .publisher) { try await $0.publicationEvents() },
        Route("GET", "/-/files/:id/downloads.csv", .publisher) { try await $0.downloadsTable() },
        Route("POST", "/-/files/:id/withdraw", .publisher, .form) { try await $0.withdrawPublication() },
        Route("GET", "/-/statistics", .publisher) { try await $0.statisticsPage() },
        Route("GET", "/-/statistics/downloads.csv", .publisher) { try await $0.accountDownloadsTable() },
        Route("POST", "/-/trees", .program, .bytes) { try await $0.changeTree() },
        Route("POST", "/-/trees/files", .program, .bytes) { try await $0.stageFiles() },
        Route("PATCH", "/-/trees/files", .program, .bytes) { try await $0.continueFile() },
        Route("POST", "/-/trees/delete", .publisher, .form) { try await $0.deletePath() },
        Route("POST", "/-/sources/purge", .program, .bytes) { try await $0.purgeSource() },
        Route("GET", "/-/trees/downloads.csv", .publisher) { try await $0.pathDownloadsTable() },

        Route("GET", "/-/feeds", .publisher) { try await $0.feedsPage() },
        Route("POST", "/-/feeds", .publisher, .form) { visit in
            try await visit.saving(visit.form, or: { try await $0.feedsPage() }, visit.addCollection)
        },
        Route("GET", "/-/feeds/:name", .publisher) { try await $0.feedPage() },
        Route("POST", "/-/feeds/:name", .publisher, .multipart) { try await $0.changeFeed() },
        Route("POST", "/-/feeds/:name/remove", .publisher, .form) { try await $0.removeCollection() },

        Route("GET", "/-/import", .owner) { $0.importPage() },
        Route("POST", "/-/import", .owner, .multipart) { try await $0.changeImport() },
        Route("GET", "/-/import/events", .owner) { try await $0.importEvents() },
        Route("GET", "/-/node", .owner) { try await $0.dashboardPage() },
        Route("GET", "/-/node/exchange.csv", .owner) { try await $0.exchangeTable() },
        Route("GET", "/-/node/events", .owner) { try await $0.dashboardEvents() },
        Route("GET", "/-/network", .owner) { try await $0.networkPage() },
        Route("POST", "/-/network", .owner, .form) { try await $0.changeNetwork() },
        Route("GET", "/-/readers", .owner) { try $0.heavyReadersPage() },
        Route("POST", "/-/readers", .owner, .form) { visit in
            try await visit.saving(visit.form, or: { try $0.heavyReadersPage() }, visit.changeBlocks)
        },
        Route("GET", "/-/accounts", .owner) { try await $0.accountsPage() },
        Route("POST", "/-/accounts", .owner, .form) { visit in
            try await visit.saving(visit.form, or: { try await $0.accountsPage() }, visit.changeAccounts)
        },
        Route("GET", "/-/settings", .owner) { try await $0.settingsPage() },
        Route("POST", "/-/settings", .owner, .form) { visit in
            try await visit.saving(visit.form, or: { try await $0.settingsPage() }, visit.changeSettings)
        },
        Route("POST", "/-/settings/notify", .owner, .form) { visit in
            try await visit.saving(visit.form, or: { try await $0.settingsPage() }, visit.changeNotifications)
        },
        Route("POST", "/-/first-steps", .owner, .form) { try await $0.confirmFirstStep() },
        Route("POST", "/-/purge", .owner, .form) { try await $0.purgeFromForm() },

        Route("GET", "/:account", .anyone) { try await $0.channelPage() },
        Route("GET", "/:account/feed.xml", .anyone) { try await $0.feed() },
        Route("GET", "/:account/:name", .anyone) { try await $0.followName() },
        Route("GET", "/:account/:collection/feed.xml", .anyone) { try await $0.feed() },
        Route("GET", "/:account/*path", .anyone) { try await $0.folderPage() },
        Route("PUT", "/:account/*path", .program, .bytes) { try await $0.putFile() },
        Route("DELETE", "/:account/*path", .program, .bytes) { try await $0.deleteFile() },
    ]
}
