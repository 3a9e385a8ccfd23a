import CDispatch
import CoreFoundation
import Foundation
import NodeSettings
import Primitives
import Storage

extension OriginAccess {
    /// The packaged service sees nothing below these.
    private static let hiddenFolders = ["/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/"]

    func advice(on error: StorageError, in folder: String) -> String {
        if dataDirectory == Settings.packagedData, Self.hiddenFolders.contains(where: (folder + "/").hasPrefix),
            access(folder, F_OK) != 0
        {
            return "the service cannot see \(folder); move it to /srv, or add “[Service]”, “ProtectHome=tmpfs” and "
                + "“BindReadOnlyPaths=\(Self.quoted(folder))” with `systemctl edit potluck`, and restart it."
        }
        if case .noPermission(let path) = error { return Self.advice(onPermissionFor: path) }
        return access(folder + "/", F_OK) == 0
            ? "\(error)" : "there is no folder \(folder); mount it, or correct node.yaml."
    }

    /// Changes nothing below the path, since files that only their owner may read have to stay so.
    private static func advice(onPermissionFor path: String) -> String {
        let user = getpwuid(geteuid()).map { String(cString: $0.pointee.pw_name) } ?? "\(geteuid())"
        let start = "the user \(user) may not read \(path.printable);"
        var facts = stat()
        guard stat(path, &facts) == 0, facts.st_gid != 0, facts.st_mode & S_IRGRP != 0,
            let group = getgrgid(facts.st_gid)
        else {
            return "\(start) if all users may, run `chmod o+rX \(quoted(path.printable))`."
        }
        return
            "\(start) run `adduser \(user) \(String(cString: group.pointee.gr_name))` and `systemctl restart potluck`."
    }

    private static func quoted(_ path: String) -> String { "'\(path.replacing("'", with: "'\\''"))'" }
}
