/// The parts of the `--json` output that these tests read.
enum View {
    /// An answer at a node's socket.
    struct Answer<Value: Decodable>: Decodable {
        var value: Value
    }

    struct Status: Decodable, Sendable {
        struct Members: Decodable, Equatable, Sendable {
            var alive: Int
            var suspect: Int
            var dead: Int
            var left: Int
        }

        struct Trouble: Decodable, Equatable, Sendable {
            var kind: String
            var sentence: String
        }

        var id: String
        var url: String
        var network: String
        var members: Members
        var troubles: [Trouble]
        var reportedFiles: [Name]?
        var ban: Ban?

        func trouble(_ kind: String) -> String? { troubles.first { $0.kind == kind }?.sentence }
    }

    struct Name: Decodable, Equatable, Sendable {
        var id: String
        var name: String?
    }

    struct Peer: Decodable, Sendable {
        var id: String
        var name: String
        var condition: String
        var invitedBy: Name?
        var ban: Ban?
    }

    struct Ban: Decodable, Sendable {
        var node: Name
        var by: Name
        var reason: String?
        var isInEffect: Bool
        var isForAll: Bool
    }

    struct Charter: Decodable, Sendable {
        var isOpen: Bool
        var deputies: [Name]
    }

    struct Invite: Decodable, Sendable {
        var id: String
        var uses: Int
        var usesLeft: Int
        var joined: [Name]
    }

    struct File: Decodable, Sendable {
        struct Copy: Decodable, Sendable {
            var state: String
        }

        var id: String
        var name: String
        var length: Int64
        var link: String
        var copy: Copy
        var replicas: Int
        var standing: String
    }

    struct Detail: Decodable, Sendable {
        struct Holder: Decodable, Sendable {
            var node: Name
            var isComplete: Bool
            var isAlive: Bool
            var isPublisher: Bool
            var place: String?
        }

        struct Report: Decodable, Equatable, Sendable {
            var reporter: Name
            var reason: String
        }

        var file: File
        var sha256: String?
        var holders: [Holder]
        var reports: [Report]?
    }

    struct AllowanceState: Decodable, Sendable {
        struct Class: Decodable, Sendable {
            var name: String
            var spent: Int64
            var leased: Int64
        }

        var share: Int64
        var spent: Int64
        var periodStarts: String
        var classes: [Class]

        func spent(on name: String) -> Int64 {
            classes.first { $0.name == name }?.spent ?? 0
        }

        /// The bytes of a class that a crash would waste.
        func leased(ahead name: String) -> Int64 {
            classes.first { $0.name == name }.map { $0.leased - $0.spent } ?? 0
        }
    }

    /// The answer of `<link>?why` to a reader.
    struct Why: Decodable, Sendable {
        var client: String
        var choice: String
    }

    /// The output of `node why --json`.
    struct Decision: Decodable, Sendable {
        struct Exclusion: Decodable, Sendable {
            var node: Name
            var reason: String
        }

        struct Candidate: Decodable, Sendable {
            var node: Name
        }

        var candidates: [Candidate]
        var exclusions: [Exclusion]
    }

    /// The output of `node simulate --json`.
    struct World: Decodable, Sendable {
        struct Spread: Decodable, Sendable {
            var p50: Double
        }

        struct Pulses: Decodable, Sendable {
            var intervalSeconds: Spread
            var meanBytes: Double
        }

        struct Liveness: Decodable, Sendable {
            var firstVerdictSeconds: Spread
            var thirdVerdictSeconds: Spread
        }

        var pulses: Pulses
        var liveness: Liveness
    }
}
