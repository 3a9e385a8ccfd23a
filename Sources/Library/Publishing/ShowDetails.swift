public import Operations

/// What an imported feed says of its show.
public struct ShowDetails: Codable, Equatable, Sendable {
    public var title: String
    public var summary: String
    public var author: String
    public var email: String
    public var language: String
    public var category: String
    public var isExplicit: Bool
    public var isSerial: Bool?
    public var webPage: String?
    public var guid: String
    /// These are as in `Channel`.
    public var extras: String?
    public var image: String?
    public var lacksImage: Bool?
    public var attachments: [String]?
}

extension Channel {
    /// The details that readers see.
    public var details: ShowDetails {
        get {
            ShowDetails(
                title: title, summary: summary, author: author, email: email, language: language, category: category,
                isExplicit: isExplicit, isSerial: isSerial, webPage: webPage, guid: guid, extras: extras, image: image,
                lacksImage: lacksImage, attachments: attachments)
        }
        set(new) {
            (title, summary, author, email, language) = (new.title, new.summary, new.author, new.email, new.language)
            (category, isExplicit, isSerial, webPage) = (new.category, new.isExplicit, new.isSerial, new.webPage)
            (guid, extras, image, lacksImage) = (new.guid, new.extras, new.image, new.lacksImage)
            attachments = new.attachments
        }
    }

    /// The details that an import completes.
    public var imported: ShowDetails {
        get { held ?? details }
        set { if held == nil { details = newValue } else { held = newValue } }
    }

    /// Shows the held details, as far as the publisher has not entered others meanwhile.
    mutating func releaseHeld() {
        guard let held = held.take() else { return }
        var new = isEditedSinceHeld.take() == true ? details : held
        (new.guid, new.extras, new.attachments) = (held.guid, held.extras, held.attachments)
        (new.image, new.lacksImage) = image == nil ? (held.image, held.lacksImage) : (image, nil)
        details = new
    }

    /// The IDs of the publications that it shows to readers.
    var shownFiles: [String] { [image].compactMap(\.self) + (attachments ?? []) }
    /// The same, with those of the held details.
    public var ownFiles: [String] { shownFiles + [held?.image].compactMap(\.self) + (held?.attachments ?? []) }
}

extension Publication {
    /// The IDs of the publications of its image and its attachments.
    var ownFiles: [String] { [image].compactMap(\.self) + (attachments ?? []) }

    /// The path of its link, as notes and extras have it.
    public func path(in snapshot: NodeSnapshot) -> String? { link(in: snapshot)?.path }
}
