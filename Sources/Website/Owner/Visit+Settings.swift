import Console
import Drawing
import Edge
import Primitives

// The owner's page for the settings that can change while the node runs.
extension Visit {
    /// - Parameter notes: the node's advice after a change.
    func settingsPage(notes: [String] = []) async throws -> WebResponse {
        let snapshot = try await site.node.current()
        let allowance = snapshot.allowance()
        func field(_ label: String, _ name: String, now: String, _ hint: String) -> Markup {
            .field("\(label): \(now)", name, hint: hint, #"placeholder="unchanged""#)
        }
        let fields = [
            field(
                "Allowance", "allowance", now: allowance.allowance.shown,
                "All that this machine may send, such as 100GB/month."),
            field(
                "Share", "share", now: allowance.share.shown,
                "The part of the allowance that is for Potluck, such as 80GB."),
            field(
                "Keep", "keep", now: allowance.keep?.shown ?? "auto",
                "The part of the share that is only for your own readers, such as 2GB, 0, or auto."),
            field(
                "Daily limit", "daily", now: allowance.today?.limit.shown ?? "unlimited", "Such as 5GB, or unlimited."),
            field(
                "Rate", "rate", now: snapshot.facts.rate.map { "\($0)" } ?? "unlimited",
                "Such as 100Mbit, or unlimited."),
            field("Copies", "replicas", now: "\(snapshot.facts.replicas)", "How many other nodes hold each new file."),
        ]
        return respond(
            .ok,
            Page(
                title: "Settings",
                lead:
                    "Changes apply at once, and are saved in <code>node.yaml</code>. Bytes that were sent still count.",
                content: """
                    \(each: notes.map { #"<p class="problem">\#($0)</p>"# })
                    \(markup: postForm(to: "/-/settings", "\(each: fields)", button: "Save"))
                    """, notice: notes.isEmpty ? nil : Notice.saved.markup))
    }

    func changeSettings() async throws -> WebResponse {
        func value(_ name: String) throws -> String? {
            let text = try form.line(name, limit: 100)
            return text.isEmpty ? nil : text
        }
        var request = LimitsRequest(
            allowance: try value("allowance"), share: try value("share"), daily: try value("daily"),
            rate: try value("rate"))
        request.keep = try value("keep")
        request.replicas = try value("replicas")
        let notes = request == LimitsRequest() ? [] : try await site.node.administration.setLimits(request)
        site.node.forgetSnapshot()
        return notes.isEmpty ? .redirect(to: "/-/settings", .saved) : try await settingsPage(notes: notes)
    }
}
