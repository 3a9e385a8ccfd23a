internal import Foundation
internal import Glibc
internal import Primitives

/// The folder in which a node keeps its certificates, and the key of its account with the authority (`account.key`).
/// Files are named after their host: `potluck.example.org.pem` contains the certificate chain,
/// `potluck.example.org.key` the private key, and `potluck.example.org.failures` the failures of earlier requests.
/// The endings `.asked` and `.issuer` have the directory of the authority that was asked last, and of the one that
/// issued the certificate.
///
/// Only the owner can read the folder, and only one process may use it at a time. Files appear only when complete.
public struct CertificateFolder: Sendable {
    private let path: String
    private let report: @Sendable (CertificateError) -> Void

    /// - Parameter report: receives an error for each file that is damaged or cannot be read. Such a file is treated as
    ///   absent.
    public init(path: String, report: @escaping @Sendable (CertificateError) -> Void = { _ in }) {
        self.path = path
        self.report = report
    }

    /// Reads the account's key. Makes a new one if there is none.
    public func acmeAccountKey() throws(CertificateError) -> ACMEAccountKey {
        let file = path + "/account.key"
        if let text = read(file) {
            if let key = ACMEAccountKey(pem: text) { return key }
            report(.damagedFile(path: file))
        }
        let key = ACMEAccountKey()
        try write(key.pem, to: file)
        return key
    }

    /// The certificate that was saved for this host; nil if there is none. It may have expired.
    public func certificate(for subject: CertificateSubject) -> IssuedCertificate? {
        guard subject.isCheckable, let chain = read(chainPath(subject)), let key = read(keyPath(subject)) else {
            return nil
        }
        guard let certificate = try? IssuedCertificate(chain: chain, key: key), certificate.subjects.contains(subject)
        else {
            report(.damagedFile(path: chainPath(subject)))
            return nil
        }
        return certificate
    }

    /// The hosts for which a certificate was saved, the one that lasts longest first.
    public func subjects() -> [CertificateSubject] {
        let hosts = ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).filter { $0.hasSuffix(".pem") }
            .map { String($0.dropLast(4)) }
        let quiet = CertificateFolder(path: path)
        return hosts.map { IPAddress($0).map(CertificateSubject.address) ?? .name($0) }
            .compactMap { subject in quiet.certificate(for: subject).map { (subject, $0.notAfter) } }
            .sorted { $0.1 > $1.1 }.map(\.0)
    }

    /// Saves a certificate, and replaces an earlier one.
    /// - Parameter subject: one of the certificate's hosts. `certificate(for:)` will find the certificate by this host.
    public func save(_ certificate: IssuedCertificate, for subject: CertificateSubject) throws(CertificateError) {
        // The name of the host becomes a file's name, so it must not contain a slash.
        guard subject.isCheckable else { throw .uncheckable("\(subject)") }
        try write(certificate.key, to: keyPath(subject))
        try write(certificate.chain, to: chainPath(subject))
    }

    /// The failures of earlier requests for this host, which determine when the next request may follow.
    public func schedule(for subject: CertificateSubject) -> RenewalSchedule {
        RenewalSchedule(text: subject.isCheckable ? read(schedulePath(subject)) ?? "" : "")
    }

    public func save(_ schedule: RenewalSchedule, for subject: CertificateSubject) throws(CertificateError) {
        guard subject.isCheckable else { throw .uncheckable("\(subject)") }
        try write(schedule.text, to: schedulePath(subject))
    }

    /// Notes which authority is asked from now on, and forgets the failures at another one.
    /// - Returns: whether the saved certificate is from that authority, as far as that is known.
    public func choose(authority directory: String, for subject: CertificateSubject) -> Bool {
        guard subject.isCheckable else { return true }
        let (asked, issuer) = (read("\(path)/\(subject).asked"), read("\(path)/\(subject).issuer"))
        if asked != directory {
            if asked != nil { unlink(schedulePath(subject)) }
            try? write(directory, to: "\(path)/\(subject).asked")
        }
        if let issuer { return issuer == directory }
        guard certificate(for: subject)?.isFromStaging != true || directory.contains("staging") else { return false }
        try? save(issuer: directory, for: subject)
        return true
    }

    public func save(issuer directory: String, for subject: CertificateSubject) throws(CertificateError) {
        guard subject.isCheckable else { throw .uncheckable("\(subject)") }
        try write(directory, to: "\(path)/\(subject).issuer")
    }

    private func schedulePath(_ subject: CertificateSubject) -> String { "\(path)/\(subject).failures" }
    private func chainPath(_ subject: CertificateSubject) -> String { "\(path)/\(subject).pem" }
    private func keyPath(_ subject: CertificateSubject) -> String { "\(path)/\(subject).key" }

    // MARK: Files

    private func read(_ file: String) -> String? {
        let descriptor = open(file, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno != ENOENT { report(.fileFailed(path: file, code: errno)) }
            return nil
        }
        let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        guard let data = try? handle.read(upToCount: IssuedCertificate.lengthLimit) else { return "" }
        return String(decoding: data, as: UTF8.self)
    }

    /// Writes and syncs a temporary file, then gives it the final name. After a power cut, the file has either the old
    /// or the new content.
    private func write(_ text: String, to file: String) throws(CertificateError) {
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw .fileFailed(path: path, code: errno) }
        let draft = file + ".new"
        unlink(draft)
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .fileFailed(path: file, code: errno) }
        defer { close(descriptor) }
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            guard count > 0 else { throw .fileFailed(path: file, code: errno) }
            rest = rest.dropFirst(count)
        }
        guard fsync(descriptor) == 0, rename(draft, file) == 0 else { throw .fileFailed(path: file, code: errno) }
        // The new name is safe from a power cut only after the folder was synced too.
        let folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw .fileFailed(path: path, code: errno) }
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw .fileFailed(path: path, code: errno) }
    }
}
