import Dispatch
import Foundation
import Glibc
import Operations
import Primitives
import Synchronization

/// Another program that reads what this one writes.
struct Filter {
    private let command: [String]
    private let output: FileHandle

    init(_ command: [String], output: FileHandle = .nullDevice) {
        self.command = command
        self.output = output
    }

    /// If the program fails, throws its complaint, which also explains why `feed` could not write.
    func run<Value>(_ feed: (FileHandle) throws -> Value) throws -> Value {
        signal(SIGPIPE, SIG_IGN)
        let (process, input, errors) = (Process(), Pipe(), Pipe())
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = command
        (process.standardInput, process.standardOutput, process.standardError) = (input, output, errors)
        // The service's user might have no access to the working directory.
        process.currentDirectoryURL = URL(filePath: "/")
        try process.run()
        // The program waits as soon as nobody reads its complaints.
        let complaints = Mutex(Data())
        let reading = DispatchGroup()
        DispatchQueue.global().async(group: reading) {
            complaints.withLock { $0 = errors.fileHandleForReading.readDataToEndOfFile() }
        }
        let result = Result { try feed(input.fileHandleForWriting) }
        try? input.fileHandleForWriting.close()
        reading.wait()
        process.waitUntilExit()
        guard process.terminationStatus == 0 else {
            let reason = complaints.withLock { String(decoding: $0, as: UTF8.self) }.split(separator: "\n").first
            throw AdminError(
                .failed,
                "The program \(command[0]) failed (\(reason?.printable ?? "it ended early")); check the file and the disk."
            )
        }
        return try result.get()
    }
}
