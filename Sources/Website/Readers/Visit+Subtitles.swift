import Drawing
import Edge
import Library
import Operations
import Primitives
import Storage

/// A file with a video's subtitles, in the format WebVTT or SubRip.
struct Subtitle {
    /// Its link on this node.
    let path: String
    /// From a name such as `talk.en.vtt`; empty if that has none.
    let language: String
    private let isWebVTT: Bool

    /// Nil unless `name` is that of the video with another ending.
    init?(at path: String, called name: String, beside video: String) {
        let pattern = #/(?i)(?:\.([a-z]{2,3}(?:[-_]\w{2,4})?))?\.(vtt|srt)/#
        guard let stem = [video, video.withoutExtension].first(where: { name.hasPrefix($0 + ".") }),
            let match = name.dropFirst(stem.count).wholeMatch(of: pattern)
        else { return nil }
        (self.path, language) = (path, String(match.1 ?? "").replacing("_", with: "-"))
        isWebVTT = match.2.lowercased() == "vtt"
    }

    /// One for each language. That of the reader is shown, or else the first.
    static func tracks(_ all: [Subtitle], in text: any ReaderLanguage) -> Markup {
        let chosen = Dictionary(all.map { ($0.language, $0) }) { $0.isWebVTT ? $0 : $1 }.sorted { $0.key < $1.key }
            .prefix(50)
        let shown = chosen.first { $0.key.lowercased().hasPrefix(text.tag) }?.key ?? chosen.first?.key
        let tracks: [Markup] = chosen.map { language, subtitle in
            let name: Markup =
                language.isEmpty
                ? #"label="\#(text.word(.subtitles))""# : #"srclang="\#(language)" label="\#(language)""#
            return
                #"<track kind="subtitles" src="\#(subtitle.path)" \#(markup: name)\#(if: language == shown, " default")>"#
        }
        return "\(each: tracks)"
    }
}

// The pages of the files in trees and sources.
extension Visit {
    func pageOfPath() async throws -> WebResponse {
        let link = try await site.library.link(at: TreePath.segments(of: form["path"]), for: request)
        return .redirect(
            to: link.pagePath + (link.account == nil ? "?" : "&") + "path=" + TreePath.encoded(form["path"]))
    }

    /// A path that leads to a link's file now: the one by which the reader has come, or else its first.
    func path(of link: FileLink) async -> [String]? {
        guard link.key == nil,
            let path = form.has("path")
                ? form["path"] : try? await site.library.listedPath(of: link.file, by: link.account),
            case let segments = TreePath.segments(of: path),
            (try? await site.library.link(at: segments, for: request))?.file == link.file
        else { return nil }
        return segments
    }

    func subtitles(besideFileAt path: [String]) async -> [Subtitle] {
        let (folder, member) = (Array(path.dropLast()), site.library.shelf(named: path[0], at: request.head))
        let entries = try? await shelf(named: path[0], of: member).entries(in: folder, limit: Self.indexLimit)
        return (entries ?? []).filter { $0.length != nil }.compactMap {
            Subtitle(
                at: "/" + TreePath.encoded((folder + [$0.name]).joined(separator: "/")), called: $0.name,
                beside: path[path.count - 1])
        }
    }
}

extension Publication {
    /// - Parameter companions: public ones, with their links.
    func subtitles(among companions: [(publication: Publication, link: FileLink)]) -> [Subtitle] {
        companions.compactMap {
            Subtitle(at: $1.path, called: $0.originalName ?? $0.name, beside: originalName ?? name)
        }
    }
}
