import GRDB
import Membership
import Primitives

@testable import Storage

extension Storage.Database {
    func write(_ certificates: [Verified<MembershipCertificate>]) throws {
        try transaction { database in
            for certificate in certificates { try database.keep(certificate.value) }
        }
    }
}
