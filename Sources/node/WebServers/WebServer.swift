import ArgumentParser
import Foundation
import Operations

/// Fills in the configurations from the folder `deploy`.
enum WebServer: String, CaseIterable, ExpressibleByArgument {
    case nginx, apache, caddy

    /// Where readers reach the web server.
    struct Site {
        let host: String
        let isSecure: Bool
        let port: Int

        init?(_ url: String) {
            guard let parts = URLComponents(string: url), let host = parts.percentEncodedHost else { return nil }
            (self.host, isSecure) = (host, parts.scheme == "https")
            port = parts.port ?? (isSecure ? 443 : 80)
        }
    }

    /// The files below `folder` in the links of an existing site are those of a source.
    struct OldLinks {
        /// Without a slash at its end; empty for the whole site.
        let folder: String
        let source: String
        /// Where the source has them on this machine.
        var disk: String?
    }

    /// The first whose program is on this machine.
    static var installed: WebServer? { allCases.first { $0.executable != nil } }

    /// Nil if it is not on this machine.
    private var executable: String? {
        let path = ProcessInfo.processInfo.environment["PATH"]?.split(separator: ":").filter { $0.hasPrefix("/") } ?? []
        let names = self == .apache ? ["apache2", "httpd"] : [rawValue]
        return (path + ["/usr/sbin", "/usr/bin", "/usr/local/sbin", "/usr/local/bin"])
            .flatMap { folder in names.map { "\(folder)/\($0)" } }.first { FileManager.default.fileExists(atPath: $0) }
    }

    /// The numbers in the version of this machine's nginx; empty if they are unknown.
    static var nginxVersion: [Int] {
        guard let executable = nginx.executable else { return [] }
        let (process, output) = (Process(), Pipe())
        (process.executableURL, process.arguments, process.standardError) = (URL(filePath: executable), ["-v"], output)
        guard (try? process.run()) != nil, let said = try? output.fileHandleForReading.readToEnd() else { return [] }
        let version = String(decoding: said, as: UTF8.self).firstMatch(of: #//([0-9.]+)/#)?.1
        return version?.split(separator: ".").compactMap { Int($0) } ?? []
    }

    private static let example = (host: "potluck.example.org", node: "127.0.0.1:8080")

    private var template: (site: String, oldLinks: String) {
        let bytes =
            switch self {
            case .nginx: PackageResources.nginx
            case .apache: PackageResources.apache
            case .caddy: PackageResources.caddy
            }
        let parts = String(decoding: bytes, as: UTF8.self).components(separatedBy: "\n# Old links")
        let lines = parts[1].split(separator: "\n").drop { $0 != "#" }.dropFirst()
        let indent = self == .caddy ? "#\t" : "#   "
        return (parts[0], lines.map { $0.dropFirst(indent.count) + "\n" }.joined())
    }

    /// The whole configuration for the node's own host name.
    /// - Parameter node: the address and port at which the web server reaches the node.
    func configuration(of site: Site, node: String, nginxVersion: @autoclosure () -> [Int] = Self.nginxVersion)
        -> String
    {
        var text = template.site.replacing(#/# Replace potluck.*\n/#, with: "")
        let (plain, secure) = site.isSecure ? (80, site.port) : (site.port, 443)
        switch self {
        case .nginx:
            if !site.isSecure { text.replace(#/ *(listen .* ssl|ssl_certificate).*\n/#, with: "") }
            text.replace(#/ *# (Without a certificate|From nginx).*\n/#, with: "")
            // Older versions refuse the new form, and newer ones warn of the old.
            if !nginxVersion().lexicographicallyPrecedes([1, 25, 1]) {
                text.replace(" ssl http2;", with: " ssl;")
                text.replace("    ssl_certificate ", with: "    http2 on;\n    ssl_certificate ")
            }
            text.replace(#/(listen (?:\[::\]:)?)(80|443)\b/#) { "\($0.1)\($0.2 == "80" ? plain : secure)" }
        case .apache:
            if !site.isSecure { text = text.components(separatedBy: "\n# The same with https.")[0] }
            text.replace(" Without a certificate, remove this part.", with: "")
            text.replace(#/\*:(80|443)>/#) { "*:\($0.1 == "80" ? plain : secure)>" }
            if ![80, 443].contains(site.port) { text += "\nListen \(site.port)\n" }
        case .caddy:
            let host = Self.example.host
            let addresses =
                ["http://\(host)" + (plain == 80 ? "" : ":\(plain)")]
                + (site.isSecure ? ["https://\(host)" + (secure == 443 ? "" : ":\(secure)")] : [])
            if !site.isSecure { text.replace(#/# Both are named.*\n/#, with: "") }
            text.replace("http://\(host), https://\(host)", with: addresses.joined(separator: ", "))
        }
        return text.replacing(Self.example.node, with: node).replacing(Self.example.host, with: site.host)
    }

    /// The lines for the configuration of an existing site.
    /// - Parameter secret: see `SourceView.siteSecret`.
    func lines(for sources: [OldLinks], node: String, secret: String) -> String {
        let lines = template.oldLinks.replacing(Self.example.node, with: node).replacing("your-secret", with: secret)
        var (first, each, once) = ("", lines, "")
        if self == .nginx, let rule = each.firstRange(of: #/if \(\$potluck_link ~ .*\n(?: .*\n)+\}\n/#) {
            (first, once) = (String(each[..<rule.lowerBound]), String(each[rule.upperBound...]))
            each = String(each[rule])
        }
        if self == .caddy, let start = each.firstRange(of: "# If the site has such a block")?.lowerBound {
            once = String(each[start...]).replacing(#/\tredir @potluck(.*\n)/#) { rule in
                sources.map { "\tredir @potluck-\($0.source)\(rule.1)" }.joined()
            }
            each = String(each[..<start])
        }
        let rules = sources.map { links in
            (self == .nginx && links.plainDisk != nil ? Self.onlyForFilesOnDisk(each) : each).replacing(
                #/(?:%\{DOCUMENT_ROOT\}|/ )?/files|/downloads|@potluck\b/#
            ) { match in
                switch match.0 {
                case "%{DOCUMENT_ROOT}/files": links.plainDisk ?? "%{DOCUMENT_ROOT}" + links.folder
                // This is the replacement after a pattern.
                case "/ /files": "/ " + links.folder
                case "/files": links.folder.replacing(".", with: #"\."#)
                case "/downloads": "/" + links.source
                default: "@potluck-" + links.source
                }
            }
        }
        return first + rules.joined() + once
    }

    /// If nginx can look into the source's folder, it need not tell files from pages by their names.
    private static func onlyForFilesOnDisk(_ rule: String) -> String {
        "set $potluck_path \"\";\n"
            + rule.replacing(#"(?:!\??)?"#, with: "[!?]*").replacing(
                "{\n", with: "{ }\nif (-f %{DOCUMENT_ROOT}/files$potluck_path) {\n")
    }
}

extension WebServer.OldLinks {
    /// Folders that are usually the root of a site.
    private static let roots: Set<Substring> = ["html", "public_html", "htdocs", "httpdocs", "public"]

    /// Guesses where a source's files are in the links of their site. Nil for a bucket.
    init?(guessedFor view: SourceView) {
        let segments: [Substring]
        if let url = view.source.url {
            segments = (URLComponents(string: url)?.path ?? "").split(separator: "/")
        } else if let all = view.source.folder?.split(separator: "/") {
            let start = all.lastIndex(of: "wp-content") ?? all.lastIndex(where: Self.roots.contains).map { $0 + 1 }
            segments = Array(start.map { all[$0...] } ?? all.suffix(1))
        } else {
            return nil
        }
        self.init(folder: segments.map { "/" + $0 }.joined(), source: view.name, disk: view.source.folder)
    }

    /// Whether the folder means the same in the patterns and strings of all three web servers.
    var isPlain: Bool { Self.isPlain(folder) }

    fileprivate var plainDisk: String? { disk.flatMap { Self.isPlain($0) ? $0 : nil } }

    private static func isPlain(_ folder: String) -> Bool { folder.wholeMatch(of: #/(/[A-Za-z0-9._~-]+)*/#) != nil }
}
