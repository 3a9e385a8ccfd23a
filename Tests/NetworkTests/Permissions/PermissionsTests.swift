import Foundation
import Testing

extension NetworkTests {
    @Suite("The table in deploy/permissions.md") struct Permissions {
        @Test
        func `says of each person and each action what happens in a real network`() async throws {
            let table = try PermissionsTable()
            try #require(table.roles == Role.allCases.map(\.rawValue))
            try #require(table.rows.keys.sorted() == Right.all.map(\.title).sorted())
            try await TestNetwork.with([.quick("founder", "ZA")]) { network in
                let scene = try await PermissionsScene(network)
                defer { scene.readers.leave() }
                for right in Right.all {
                    let cells = try #require(table.rows[right.title])
                    try await Self.check(right, cells, in: scene)
                }
            }
        }

        /// Lets each person try the action, and compares the results with the cells of its row.
        private static func check(_ right: Right, _ cells: [String: String], in scene: PermissionsScene) async throws {
            var attempts: [(role: String, result: Right.Result)] = []
            var isPending = false
            for person in scene.people {
                let result = try await right.attempt(person, scene)
                if case .later = result { isPending = true }
                attempts.append((person.role.rawValue, result))
            }
            // Waits for the effects that are allowed, and gives forbidden ones some more time to show.
            var found: [String: String] = [:]
            for (role, result) in attempts where cells[role] != "no" {
                _ = try? await eventually(right.title, within: .seconds(isPending ? 30 : 0)) {
                    found[role] = try await result.cell
                    return found[role] == cells[role]
                }
            }
            if isPending { try await Task.sleep(for: .milliseconds(500)) }
            for (role, result) in attempts {
                let cell = if let cell = found[role] { cell } else { try await result.cell }
                #expect(cell == cells[role], "\(right.title): \(role)")
            }
        }
    }
}

/// The table of the page that begins with the column "may".
private struct PermissionsTable {
    let roles: [String]
    /// The cells, by action and role.
    let rows: [String: [String: String]]

    init() throws {
        let page = try String(contentsOf: Repository.root.appending(path: "deploy/permissions.md"), encoding: .utf8)
        let lines = page.components(separatedBy: "\n").drop { !$0.hasPrefix("| may |") }.prefix { $0.hasPrefix("|") }
            .map { line in line.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) } }
        let roles = Array(try #require(lines.first).dropFirst())
        try #require(lines.allSatisfy { $0.count == roles.count + 1 })
        self.roles = roles
        rows = Dictionary(
            uniqueKeysWithValues: lines.dropFirst(2).map { cells in
                (cells[0], Dictionary(uniqueKeysWithValues: zip(roles, cells.dropFirst())))
            })
    }
}
