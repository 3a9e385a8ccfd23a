import Foundation
import Operations
import Testing
import Transport

@testable import Buckets

/// A real server for all tests of this process. It stops when the process does.
enum BucketServer {
    private static let program = URL(filePath: #filePath).appending(path: "../../Buckets/serve").standardized
    private static let input = Pipe()

    static let isInstalled: Bool = {
        let process = try? Process.run(program, arguments: ["--check"])
        process?.waitUntilExit()
        return process?.terminationStatus == 0
    }()

    private static let access = Result {
        let (process, output) = (Process(), Pipe())
        (process.executableURL, process.standardInput, process.standardOutput) = (program, input, output)
        try process.run()
        return try JSONDecoder().decode([String: String].self, from: output.fileHandleForReading.availableData)
    }

    /// A new folder.
    static func bucket(changing variables: [String: String] = [:]) throws -> Bucket {
        let (access, client) = (try access.get(), try HTTPClient())
        var settings = BucketSettings("s3://\(access["bucket"] ?? "")/a b+ü/\(UUID())")
        (settings.endpoint, settings.region) = (try #require(access["endpoint"]) as String, access["region"])
        let keys = ["AWS_ACCESS_KEY_ID": access["key"] ?? "", "AWS_SECRET_ACCESS_KEY": access["secret"] ?? ""]
        return Bucket(settings, environment: keys.merging(variables) { $1 }) {
            request, _, accepting, sink throws(HTTPClientError) in
            try await client.download(request, accepting: accepting, into: sink)
        }
    }
}
