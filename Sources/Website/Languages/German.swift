import Drawing
import Primitives

struct German: ReaderLanguage {
    let tag = "de"

    private static let months = [
        "Januar", "Februar", "März", "April", "Mai", "Juni", "Juli", "August", "September", "Oktober", "November",
        "Dezember",
    ]

    func size(_ size: ByteCount) -> String { size.shown.replacing(".", with: ",") }
    func date(_ date: CalendarDate) -> String { "\(date.day). \(Self.months[date.month - 1]) \(date.year)" }
    func files(_ count: Int) -> String { NumberFormat.count(count, "Datei", "Dateien") }
    func copies(_ count: Int) -> String { "auf \(NumberFormat.count(count, "Server", "Servern"))" }

    func word(_ word: ReaderWord) -> String {
        switch word {
        case .introduction:
            "Dieser Server gehört zu einem Potluck-Netz, in dem Herausgeber ihre freie Bandbreite teilen. Jeder "
                + "Download kommt von einem Server in Ihrer Nähe."
        case .publishers: "Hier veröffentlicht"
        case .signIn: "Anmelden"
        case .register: "Konto anlegen"
        case .contact: "Kontakt"
        case .legalNotice: "Impressum"
        case .node: "Knoten"
        case .network: "Netz"
        case .version: "Version"
        case .download: "Herunterladen"
        case .size: "Größe"
        case .publisher: "Herausgeber"
        case .published: "Veröffentlicht"
        case .expires: "Verfügbar bis"
        case .copies: "Kopien"
        case .privateLink: "Diese Datei ist privat. Jeder, dem Sie den Link geben, kann sie öffnen."
        case .checkHeading: "Download prüfen"
        case .checkAdvice:
            "Der Herausgeber nennt diese SHA-256-Prüfsumme. Ihre Kopie ist unverändert, wenn der Befehl für Ihr "
                + "System dieselbe Prüfsumme ausgibt."
        case .checkFolderAdvice:
            "Hängen Sie .sha256 an die Adresse einer Datei an, um ihre SHA-256-Prüfsumme zu erhalten."
        case .placeholder: "Ersetzen Sie FILE durch den Namen Ihrer Datei."
        case .checkCommandAdvice: "Wenn Sie Potluck haben, prüft dieser Befehl jedes Stück schon beim Herunterladen:"
        case .play: "Abspielen"
        case .subtitles: "Untertitel"
        case .embed: "Diesen Player auf Ihrer Website einbetten"
        case .wholeFolder: "Den ganzen Ordner herunterladen und prüfen"
        case .wholeFolderAdvice:
            "Wenn Sie Potluck haben, holt und prüft dieser Befehl alle Dateien, später nur noch die Änderungen:"
        case .checkListAdvice:
            "Um eine andere Kopie zu prüfen, speichern Sie die Liste der Prüfsummen darin und führen Sie dort „sha256sum -c SHA256SUMS“ aus."
        case .pickHolder: "Wählen Sie einen Server. Der erste ist für Sie wahrscheinlich der schnellste."
        case .noHolders: "Zurzeit kann kein Server diese Datei senden; versuchen Sie es später noch einmal."
        case .mirrors: "Spiegelserver"
        case .mirrorServing: "in Gebrauch"
        case .mirrorStale: "hat veraltete Dateien"
        case .mirrorBehindSince: "im Rückstand seit"
        case .mirrorUnused: "zurzeit nicht in Gebrauch"
        case .helpHeading: "Beim Ausliefern helfen"
        case .helpAdvice:
            "Haben Sie einen Server mit freier Bandbreite? Er kann diese Dateien an andere ausliefern. Öffnen Sie seine Ports "
                + "80, 443 und 8080, kopieren Sie das Debian-Paket von Potluck dorthin, und bieten Sie Ihre Hilfe an:"
        case .helpTerms:
            "Sie bestimmen, wie viel Ihr Server im Monat sendet, und mehr sendet er nie. Er beginnt, sobald der Herausgeber "
                + "zustimmt. Mit --named darf diese Seite Ihnen danken."
        case .helpThanks: "Für das Ausliefern danken wir:"
        case .fileID: "Datei-ID"
        case .feed: "RSS-Feed"
        case .season: "Staffel"
        case .episode: "Folge"
        case .subscribe: "Abonnieren"
        case .subscribeAdvice:
            "Dies ist ein Feed: Er bringt Ihnen kostenlos alles Neue. Wählen Sie Ihre App, oder kopieren Sie die "
                + "Adresse in eine beliebige Podcast-App oder einen Feedreader."
        case .feedAddress: "Adresse des Feeds"
        case .feedSource: "XML anzeigen"
        case .allEpisodes: "Alles Veröffentlichte ansehen"
        case .copy: "Kopieren"
        case .copied: "Kopiert"
        case .noFiles: "Hier ist noch nichts veröffentlicht."
        case .newer: "Neuere"
        case .older: "Ältere"
        case .pages: "Seiten"
        case .otherWays: "Andere Wege zum Herunterladen"
        case .torrentPrivacy: "Mit einem Torrent helfen sich Leser gegenseitig. Dabei sehen sie Ihre IP-Adresse."
        case .magnetAdvice: "Öffnen Sie in Transmission 3 den Torrent und nicht den Magnet-Link."
        case .torrentOffer: "Andere Leser haben diese Datei: jetzt als Torrent laden"
        case .fetching: "Die Datei wird geladen und geprüft. Lassen Sie diese Seite offen."
        case .waiting: "Gerade antwortet kein Server. Sobald einer antwortet, geht es weiter."
        case .verified: "Alle Teile passen zum Link. Die Datei wird gespeichert."
        case .wrongPiece: "hat Falsches gesendet und wird nicht mehr gefragt"
        case .plainDownload: "Stattdessen normal herunterladen"
        case .frontPage: "Über diesen Server"
        case .details: "Einzelheiten"
        }
    }

    func explanation(of problem: ReaderProblem) -> (headline: String, advice: String) {
        switch problem {
        case .unknown:
            (
                "Dieser Link führt ins Leere",
                "Prüfen Sie, ob der Link vollständig ist: Mailprogramme schneiden lange Links manchmal ab. Bitten Sie "
                    + "sonst die Person, von der Sie ihn haben, um einen neuen."
            )
        case .withdrawn:
            (
                "Diese Datei wurde zurückgezogen",
                "Der Herausgeber bietet sie nicht mehr an. Fragen Sie ihn, ob es eine neuere Fassung gibt."
            )
        case .expired:
            (
                "Dieser Link ist abgelaufen",
                "Die Datei war nur für begrenzte Zeit veröffentlicht. Bitten Sie den Herausgeber um einen neuen Link."
            )
        case .denied:
            (
                "Dieser Server bietet die Datei nicht an",
                "Das hat sein Betreiber entschieden. Vielleicht hat der Herausgeber einen Link zu einem anderen Server."
            )
        case .blocked:
            (
                "Diese Datei ist aus rechtlichen Gründen gesperrt",
                "Wenn Sie das für einen Irrtum halten, wenden Sie sich an den Betreiber des Servers."
            )
        case .tooManyRequests:
            ("Zu viel auf einmal", "Sie oder andere in Ihrem Netz haben mehr abgerufen, als dieser Server erlaubt.")
        case .unavailable:
            (
                "Zurzeit nicht verfügbar",
                "Die Server sind ausgelastet, nicht erreichbar oder haben ihr Datenvolumen aufgebraucht. Ihr Link ist "
                    + "in Ordnung."
            )
        case .forbidden:
            (
                "Das ist nicht erlaubt",
                "Gehen Sie zurück, laden Sie die Seite neu und melden Sie sich gegebenenfalls an."
            )
        case .unusable:
            ("Diese Anfrage ist ungültig", "Prüfen Sie den Link, oder gehen Sie zurück und versuchen Sie es erneut.")
        case .failed:
            (
                "Auf diesem Server ist ein Fehler aufgetreten",
                "Versuchen Sie es später erneut, oder wenden Sie sich an den Betreiber des Servers."
            )
        }
    }

    func retry(in count: Int, _ unit: TimeUnit) -> String {
        let name =
            switch unit {
            case .seconds: "Sekunden"
            case .minutes: "Minuten"
            case .hours: "Stunden"
            case .days: "Tagen"
            }
        return "Versuchen Sie es in \(count) \(name) wieder."
    }
}
