import Crypto
import Foundation
import Primitives

extension BucketKeys {
    /// Adds the fields of Amazon's Signature Version 4, which covers all fields that are there.
    /// - Parameters:
    ///   - url: with its path and its query in their canonical forms.
    ///   - fields: must have `x-amz-content-sha256`.
    func sign(_ method: String, _ url: String, _ fields: inout [String: String], in region: String, at date: Date) {
        let rest = url.drop { $0 != "/" }.dropFirst(2)
        let target = rest.drop { $0 != "/" }
        let time = date.formatted(.iso8601.dateSeparator(.omitted).timeSeparator(.omitted))
        (fields["Host"], fields["x-amz-date"]) = (String(rest.prefix { $0 != "/" }), time)

        let signed = fields.map { (name: $0.lowercased(), value: $1.split(separator: " ").joined(separator: " ")) }
            .sorted { $0.name < $1.name }
        let names = signed.map(\.name).joined(separator: ";")
        let request = [
            method, String(target.prefix { $0 != "?" }), String(target.drop { $0 != "?" }.dropFirst()),
            signed.map { "\($0.name):\($0.value)\n" }.joined(), names, fields["x-amz-content-sha256"] ?? "",
        ].joined(separator: "\n")

        let steps = [String(time.prefix(8)), region, "s3", "aws4_request"]
        let (scope, hash) = (steps.joined(separator: "/"), Array(SHA256.hash(data: Array(request.utf8))))
        let text = ["AWS4-HMAC-SHA256", time, scope, Bytes32(hash)?.hexadecimal ?? ""].joined(separator: "\n")
        let signature = (steps + [text]).reduce(Array("AWS4\(secret)".utf8)) {
            Array(HMAC<SHA256>.authenticationCode(for: Array($1.utf8), using: SymmetricKey(data: $0)))
        }
        fields["Authorization"] =
            "AWS4-HMAC-SHA256 Credential=\(key)/\(scope), SignedHeaders=\(names), "
            + "Signature=\(Bytes32(signature)?.hexadecimal ?? "")"
    }
}
