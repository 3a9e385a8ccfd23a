public import Primitives

/// A current problem of this node that its operator should know about. `node status` and the log show the problem until
/// it is over.
public struct Alert: Codable, Hashable, Sendable {
    /// The kind of problem. A node reports each kind only once, even if several of its parts notice the problem.
    public enum Kind: String, Codable, CaseIterable, Sendable {
        /// The disk has no space for the data that the node must write.
        case diskFull
        /// So little space is left that uploads will soon be refused.
        case diskNearlyFull
        /// The data directory cannot be written, because the file system is read-only or a permission is missing.
        case diskReadOnly
        /// Reading or writing fails because of a fault of the disk.
        case diskFailing
        /// Small writes to the database take a fifth of a second or more.
        case diskSlow
        /// The disk with the stored files is not mounted.
        case diskNotMounted
        /// The database is damaged or has lost data.
        case database
        /// Another program keeps the database from being written.
        case databaseLocked
        /// The allowance record cannot be written, so little or nothing is sent.
        case ledger = "account"
        /// No file descriptors are left for files and connections.
        case descriptors
        /// The wall clock is not reliable.
        case clock
        /// Others cannot reach this node over HTTP.
        case portBlocked
        /// Datagrams do not reach this node.
        case datagramsBlocked
        /// Another process runs with this node's identity.
        case twin
        /// The allowance for answers to non-members is used up, so they get no more answers.
        case strangers
        /// Readers have used up their part of the questions for other members' files.
        case lookUps
        /// The part of the share for requests between nodes is used up.
        case requests
        /// This machine cannot handle its load.
        case overloaded
        /// This node cannot reach others.
        case network
        /// The address at which others reach this node is not known yet.
        case address
        /// The public server is closed: its socket cannot be opened again.
        case door
        /// Files that were posted here, or parts of them, are missing on disk or cannot be read.
        case lostFiles
        /// Parts of files were corrupted on disk. They are fetched again.
        case damagedFiles
        /// Files without a record in the database were found and set aside.
        case strayFiles
        /// A proxy passes on the addresses of its clients, but the operator has not listed it as a trusted proxy.
        case proxyUnconfirmed
        /// A proxy does not pass on the addresses of its clients.
        case proxySilent
        /// A proxy changes the paths of requests.
        case proxyPaths
        /// A proxy stores whole files before its clients have read them.
        case proxyBuffering
        /// The location data for IP addresses is missing or cannot be read, or does not have this node's address.
        case locations
        /// A setting is so small that its unit is probably missing.
        case settings
        /// There is no valid certificate, or it cannot be renewed.
        case certificate
        /// There is no valid certificate for the network's name, or it cannot be renewed.
        case networkNameCertificate
        /// The certificate for a host that earlier links have cannot be renewed.
        case earlierCertificate
        /// Links with the network's name fail for some readers, or depend on a single node.
        case networkName
        /// Lines are missing in the access log.
        case accessLog
        /// No holder can afford to send a file that was posted here, and readers ask for it.
        case readersRefused
        /// A file that was posted here has used up its budget.
        case budget
        /// The system refuses calls that the node needs in order to work well.
        case systemCalls
        /// A setting has no effect, because of the machine or another setting.
        case ignoredSettings
        /// Readers are turned away because of a limit of this machine, or a limit for their address.
        case readersLimited
        /// Requests pass a further proxy, so that many readers count as one.
        case proxyChain
        /// The disk is much smaller than the setting `disk`.
        case diskSetting
        /// Settings were read again that apply only after a restart.
        case restartNeeded
        /// The port for metrics cannot be opened.
        case metrics
        /// The machine's traffic is not known, although it should count.
        case bill
        /// Notifications cannot be delivered.
        case notify
        /// A source cannot be read.
        case sources
        /// Work in the background fails, and is tried again.
        case background
        /// A bucket fails, or files cannot be moved to it or from it.
        case bucket
        /// Files of a restored backup are deleted, because their postings were withdrawn after it was made.
        case endedSinceBackup
        /// The node was restored, and cannot find out whether its records are the newest.
        case outdated
        /// Its records or its names cannot be given to other nodes.
        case indexes
        /// A feed that version 0.3 has imported has shown the password of its old host.
        case exposedPassword
        /// A tree or a source gives readers a key, passwords or a dump, and nobody has chosen that.
        case exposedSecrets
        /// A supporter has files of this node that are missing here.
        case onlyAtSupporter
        /// A supporter has not answered for a minute.
        case supporterSilent
        /// Some readers cannot use this node's links.
        case links
        /// Readers are refused although members without a certificate have allowance left.
        case membersWithoutHTTPS
    }

    public var kind: Kind
    /// One sentence that says what is wrong and what to do.
    public var sentence: String
    /// When the node noticed the problem. This is never earlier than the node's last start.
    public var since: WallTime

    public init(kind: Kind, sentence: String, since: WallTime) {
        self.kind = kind
        self.sentence = sentence
        self.since = since
    }
}

extension Alert.Kind {
    /// Whether links to this node fail for others as long as this problem lasts.
    public var breaksLinks: Bool { [.portBlocked, .door, .twin].contains(self) }

    /// The log message when the problem is over.
    public var resolvedMessage: String {
        switch self {
        case .diskFull: "There is room on the disk again."
        case .diskNearlyFull: "The disk is no longer nearly full."
        case .diskReadOnly: "The data directory can be written again."
        case .diskSlow: "The disk is fast again."
        case .diskFailing: "The disk works again."
        case .database: "The database is in order again."
        case .databaseLocked: "The database is no longer locked."
        case .lookUps: "This node looks for other members' files again."
        case .requests: "This node answers the requests of members again."
        case .ledger: "The allowance record can be written again."
        case .descriptors: "Files and connections can be opened again."
        case .clock: "The wall clock is reliable again."
        case .portBlocked: "Others reach this node again."
        case .datagramsBlocked: "Datagrams reach this node again."
        case .twin: "No other process runs with this node's identity any more."
        case .strangers: "Nodes that are not members get answers again."
        case .overloaded: "This machine can handle its load again."
        case .network: "This node can reach others again."
        case .address: "The address of this node is known now."
        case .door: "The public server is open again."
        case .lostFiles: "The files posted here can be read again, or were withdrawn."
        case .damagedFiles: "The damaged files were repaired or withdrawn."
        case .strayFiles: "No files are set aside any more."
        case .proxyUnconfirmed: "The proxy is confirmed."
        case .proxySilent: "The proxy sends the addresses of its readers now."
        case .proxyPaths: "The proxy no longer changes paths."
        case .proxyBuffering: "The proxy no longer buffers whole files."
        case .settings: "The settings are in order again."
        case .locations: "This node knows again where it and its readers are."
        case .certificate: "There is a valid certificate for https."
        case .networkNameCertificate: "There is a valid certificate for the network's name."
        case .earlierCertificate: "There is a valid certificate for the node's earlier host."
        case .networkName: "Several nodes answer to the network's name."
        case .readersRefused: "Readers of the files posted here are no longer turned away."
        case .budget: "No file is at the end of its budget any more."
        case .diskNotMounted: "The disk with the stored files is there."
        case .systemCalls: "The system refuses no calls any more."
        case .ignoredSettings: "All settings apply."
        case .readersLimited: "No readers were turned away by limits lately."
        case .proxyChain: "No requests passed an unknown proxy lately."
        case .diskSetting: "The disk has room for copies."
        case .restartNeeded: "No setting waits for a restart any more."
        case .bill: "The machine's traffic is counted again."
        case .background: "Work in the background no longer fails."
        case .endedSinceBackup: "No file of the backup has been deleted lately."
        case .exposedPassword: "The publisher knows that an old host's password was public."
        case .exposedSecrets: "No file that seems to be secret is public unasked."
        case .supporterSilent: "All supporters answer."
        case .onlyAtSupporter: "No supporter has a file that is missing here."
        case .outdated: "This node's records are the newest."
        case .indexes: "This node's records and names can be copied again."
        case .links: "All links of this node work again."
        case .membersWithoutHTTPS: "No readers were refused for lack of a certificate lately."
        case .sources: "All sources can be read again."
        case .bucket: "All buckets work again."
        case .notify: "Notifications no longer fail."
        case .metrics: "Metrics are available."
        case .accessLog: "The access log can be written again."
        }
    }
}
