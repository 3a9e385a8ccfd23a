import Drawing
import Primitives

struct English: ReaderLanguage {
    let tag = "en"

    static let months = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November",
        "December",
    ]

    func size(_ size: ByteCount) -> String { size.shown }
    func date(_ date: CalendarDate) -> String { "\(date.day) \(Self.months[date.month - 1]) \(date.year)" }
    func files(_ count: Int) -> String { NumberFormat.count(count, "file", "files") }
    func copies(_ count: Int) -> String { "on \(NumberFormat.count(count, "server", "servers"))" }

    func word(_ word: ReaderWord) -> String {
        switch word {
        case .introduction:
            "This server is part of a Potluck network: publishers who share the bandwidth they have to spare. Each "
                + "download comes from a server near you."
        case .publishers: "Published here"
        case .signIn: "Sign in"
        case .register: "Create an account"
        case .contact: "Contact"
        case .legalNotice: "Legal notice"
        case .node: "Node"
        case .network: "Network"
        case .version: "Version"
        case .download: "Download"
        case .size: "Size"
        case .publisher: "Publisher"
        case .published: "Published"
        case .expires: "Available until"
        case .copies: "Copies"
        case .privateLink: "This file is private. Anyone who has its link can open it."
        case .checkHeading: "Check your download"
        case .checkAdvice:
            "The publisher states this SHA-256 digest. Your copy is intact if the command for your system prints the "
                + "same digest."
        case .checkFolderAdvice:
            "Each file’s SHA-256 digest is at its address with .sha256 added."
        case .placeholder: "Replace FILE with the name of your download."
        case .checkCommandAdvice: "If you have Potluck, this command checks every piece while it downloads:"
        case .play: "Play"
        case .subtitles: "Subtitles"
        case .embed: "Put this player on your site"
        case .wholeFolder: "Download and check the whole folder"
        case .wholeFolderAdvice:
            "If you have Potluck, this command fetches and checks all files, and later only the changes:"
        case .checkListAdvice:
            "To check another copy, save the list of checksums in it, and run “sha256sum -c SHA256SUMS” there."
        case .pickHolder: "Pick a server. The first is probably the fastest for you."
        case .noHolders: "No server can send this file now; try again later."
        case .mirrors: "Mirrors"
        case .mirrorServing: "in use"
        case .mirrorStale: "has outdated files"
        case .mirrorBehindSince: "behind since"
        case .mirrorUnused: "not in use now"
        case .helpHeading: "Help serve this"
        case .helpAdvice:
            "Do you have a server with bandwidth to spare? It can send these files to other readers. Open its ports 80, 443 and 8080, "
                + "copy Potluck’s Debian package there, and make your offer:"
        case .helpTerms:
            "You choose how much your server sends in a month, and it never sends more. It begins once the publisher accepts. "
                + "Add --named if this page may thank you."
        case .helpThanks: "Thanks for serving this go to"
        case .fileID: "File ID"
        case .feed: "RSS feed"
        case .season: "Season"
        case .episode: "Episode"
        case .subscribe: "Subscribe"
        case .subscribeAdvice:
            "This is a feed: it brings you everything new, free of charge. Choose your app, or copy the address and "
                + "add it in any podcast app or feed reader."
        case .feedAddress: "Address of the feed"
        case .feedSource: "Show the XML"
        case .allEpisodes: "See what is published"
        case .copy: "Copy"
        case .copied: "Copied"
        case .noFiles: "Nothing is published here yet."
        case .newer: "Newer"
        case .older: "Older"
        case .pages: "Pages"
        case .otherWays: "Other ways to download"
        case .torrentPrivacy: "With a torrent, readers help each other. They can see your IP address."
        case .magnetAdvice: "In Transmission 3, open the torrent and not the magnet link."
        case .torrentOffer: "Other readers have this file: get it now as a torrent"
        case .fetching: "Downloading and checking. Keep this page open."
        case .waiting: "No server answers now. The download goes on when one does."
        case .verified: "Every piece matches the link. The file is being saved."
        case .wrongPiece: "sent a wrong piece, and is no longer asked"
        case .plainDownload: "Use the ordinary download instead"
        case .frontPage: "About this server"
        case .details: "Details"
        }
    }

    func explanation(of problem: ReaderProblem) -> (headline: String, advice: String) {
        switch problem {
        case .unknown:
            (
                "This link leads nowhere",
                "Check that you have the whole link: mail programs sometimes cut long ones. Otherwise, ask the person "
                    + "who gave it to you for a new one."
            )
        case .withdrawn:
            ("This file was withdrawn", "Its publisher no longer offers it. Ask them whether there is a newer version.")
        case .expired:
            ("This link has expired", "The file was published for a limited time. Ask its publisher for a new link.")
        case .denied:
            (
                "This server does not offer this file",
                "Its operator has chosen not to. The file's publisher may have a link to another server."
            )
        case .blocked:
            (
                "This file is blocked for legal reasons",
                "If you think that this is a mistake, tell the server's operator."
            )
        case .tooManyRequests:
            ("Too much at once", "You, or others in your network, have reached this server's limit for one reader.")
        case .unavailable:
            (
                "This is not available at the moment",
                "The servers are busy, cannot be reached, or have sent all that their owners allow. Your link is fine."
            )
        case .forbidden: ("This is not allowed", "Go back, reload the page, and sign in if you have an account.")
        case .unusable: ("This request cannot be used", "Check the link, or go back and try again.")
        case .failed: ("Something went wrong on this server", "Try again later, or tell the server's operator.")
        }
    }

    func retry(in count: Int, _ unit: TimeUnit) -> String {
        let name =
            switch unit {
            case .seconds: "seconds"
            case .minutes: "minutes"
            case .hours: "hours"
            case .days: "days"
            }
        return "Try again in \(count) \(name)."
    }
}

extension ByteCount {
    /// The size with a space that does not break: `"1.5 GB"`.
    var shown: String { NumberFormat.size(self).replacing(" ", with: "\u{A0}") }
}
