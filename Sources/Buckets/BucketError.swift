import Foundation
import Primitives
import Transport
import XMLTree

/// Why a request to a bucket has failed.
public struct BucketError: Error, Equatable, Sendable, CustomStringConvertible {
    public enum Kind: Sendable {
        /// The object is not there, or is another version.
        case missing
        /// Another attempt may succeed.
        case passing
        case unreachable
        case refused
    }

    public let kind: Kind
    /// Completes “The bucket …”.
    let cause: String
    var code = ""
    /// False if a web server in front of the bucket may have answered.
    var isFromS3 = true
    var bucket = ""
    /// What `Retry-After` asks for.
    var pause: Duration?

    init(_ cause: String, _ kind: Kind = .refused) { (self.cause, self.kind) = (cause, kind) }

    public var isWithoutBucket: Bool { code == "NoSuchBucket" }

    public var description: String { "The bucket \(bucket) \(cause)." }

    init(_ error: HTTPClientError) {
        switch error {
        case .unaffordable, .declined:
            self.init(
                "cannot be used, since too little allowance is left; raise it, or set “free: true” if this traffic is not billed"
            )
        case .timedOut, .stalled: self.init("is too slow, or does not answer; check its server", .unreachable)
        case .connectionLost, .requestUnread, .truncated:
            self.init("cannot be reached: \(error); check its server", .passing)
        case .badRequest, .unresolved, .unreachable, .confined, .answerTooLarge, .tooManyRedirects, .notHTTP,
            .untrusted, .unreadable, .sourceTooShort, .cancelled, .busy, .stopped, .other:
            self.init("cannot be reached: \(error); check its server and “endpoint”", .unreachable)
        }
    }

    /// Nil if the request has succeeded. A long request can fail after its status 200 has been sent.
    init?(_ head: AnswerHead, document: Element?, keys: BucketKeys?) {
        let (status, isError) = (head.status, document?.name == "Error")
        guard status >= 300 || isError else { return nil }
        func text(_ name: String) -> String? {
            document?[name].map { String((keys?.redacting($0.text) ?? $0.text).unicodeScalars.prefix(200)).printable }
        }
        let code = text("Code") ?? ""
        let said = ["\(status) \(code)".trimmingCharacters(in: .whitespaces), text("Message")].compactMap(\.self)
            .joined(separator: ": ")
        let region = (text("Region") ?? head.fields.value(of: "x-amz-bucket-region")).map {
            "write “region: \($0.excerpt)”"
        }
        if status == 507 || ["quota", "storagefull", "storage cap"].contains(where: said.lowercased().contains) {
            self.init("is full (\(said)); make room in it")
        } else if status == 403, said.lowercased().contains("exceeded") {
            self.init("has reached a limit (\(said)); raise it at the provider")
        } else if code == "NoSuchBucket" {
            self.init("does not exist; create it, or correct “s3”")
        } else if [404, 412, 416].contains(status) {
            self.init("lacks what was asked for (\(said)); check “endpoint” and “s3”", .missing)
        } else if status >= 500 && status != 501 || status == 408 || status == 429
            || ["InternalError", "SlowDown", "ServiceUnavailable", "RequestTimeout", "OperationAborted"].contains(code)
        {
            self.init("is overloaded or failing (\(said)); check its server", .passing)
        } else if (301...308).contains(status) || code == "AuthorizationHeaderMalformed" {
            self.init(
                "is in another region or at another address (\(said)); \(region ?? "check “region” and “endpoint”")")
        } else if ![401, 403].contains(status),
            !["key", "token", "credential", "signature"].contains(where: said.lowercased().contains)
        {
            self.init("refuses a request (\(said))")
        } else {
            self.init(
                "refuses a request (\(said)); "
                    + (keys == nil
                        ? "the node has found no keys, so set “keys”" : "check its keys and their permissions"))
        }
        self.code = code
        isFromS3 =
            isError || head.fields.value(of: "x-amz-request-id") != nil
            || head.fields.value(of: "content-type")?.contains("/xml") == true
        let seconds = head.fields.value(of: "retry-after").flatMap { UInt32($0) }.map(Double.init)
        pause = (seconds ?? head.date("retry-after")?.timeIntervalSinceNow).map { .seconds(max(0, $0)) }
    }
}
