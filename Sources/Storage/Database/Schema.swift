import GRDB

/// The tables and their migrations. A released migration is never changed.
///
/// Signed statements are stored completely, in their wire format, so that they can be passed on unchanged. IDs are
/// blobs of 32 bytes, short IDs are integers, times are milliseconds since 1970, and amounts are bytes.
enum Schema {
    static var migrator: DatabaseMigrator {
        let migrations = [
            ("1 members, holdings, account", first),
            ("2 withdrawals, denials", second),
            ("3 checksums", third),
            ("4 leftovers", fourth),
            ("5 withdrawals that had an effect", fifth),
            ("6 owed withdrawals", sixth),
            ("7 day of the account", seventh),
            ("8 reasons of denials", eighth),
            ("9 who may learn of withdrawals", ninth),
            ("10 private links", tenth),
            ("11 statements about the network", eleventh),
            ("12 members that sent wrong pieces", twelfth),
            ("13 website, download counts", thirteenth),
            ("14 trees, sources", fourteenth),
            ("15 buckets", fifteenth),
            ("16 speeds of downloads", sixteenth),
            ("17 claims", seventeenth), ("18 absences", eighteenth), ("19 lineage", nineteenth),
            ("20 ended paths, spellings", twentieth),
        ]
        var migrator = DatabaseMigrator()
        for (name, sql) in migrations { migrator.registerMigration(name) { try $0.execute(sql: sql) } }
        return migrator
    }

    private static let first = """
        -- The newest card and departure of each member (issuer 0), and the newest failure vote of each issuer
        -- about it.
        CREATE TABLE news (
            subject INTEGER NOT NULL,
            kind INTEGER NOT NULL CHECK (kind IN (1, 2, 3, 4)),
            issuer INTEGER NOT NULL,
            statement BLOB NOT NULL,
            PRIMARY KEY (subject, kind, issuer)
        ) STRICT, WITHOUT ROWID;

        -- The highest version this node ever gave a statement of its own.
        CREATE TABLE own_version (
            id INTEGER PRIMARY KEY CHECK (id = 1),
            version INTEGER NOT NULL CHECK (version >= 0)
        ) STRICT;

        CREATE TABLE holdings (
            file BLOB PRIMARY KEY CHECK (length(file) = 32),
            manifest BLOB NOT NULL,
            is_own INTEGER NOT NULL CHECK (is_own IN (0, 1))
        ) STRICT;

        -- Separate from the holdings, so that progress does not rewrite the manifest.
        CREATE TABLE progress (
            file BLOB PRIMARY KEY CHECK (length(file) = 32) REFERENCES holdings (file) ON DELETE CASCADE,
            pieces BLOB NOT NULL,
            sha256 BLOB CHECK (length(sha256) = 32)
        ) STRICT;

        -- The leased bytes, which count as spent after a crash.
        CREATE TABLE account (
            id INTEGER PRIMARY KEY CHECK (id = 1),
            starts INTEGER NOT NULL,
            ends INTEGER NOT NULL CHECK (ends > starts),
            serving INTEGER NOT NULL CHECK (serving >= 0),
            replication INTEGER NOT NULL CHECK (replication >= 0),
            overlay INTEGER NOT NULL CHECK (overlay >= 0),
            answers INTEGER NOT NULL CHECK (answers >= 0)
        ) STRICT;

        -- The network that this node belongs to. If there is no certificate, this node is the network's founder.
        CREATE TABLE network (
            id INTEGER PRIMARY KEY CHECK (id = 1),
            founder BLOB NOT NULL CHECK (length(founder) = 32),
            key BLOB NOT NULL CHECK (length(key) = 32),
            certificate BLOB,
            card_version INTEGER NOT NULL CHECK (card_version >= 0)
        ) STRICT;

        CREATE TABLE certificates (
            subject BLOB NOT NULL CHECK (length(subject) = 32),
            issuer BLOB NOT NULL CHECK (length(issuer) = 32),
            statement BLOB NOT NULL,
            PRIMARY KEY (subject, issuer)
        ) STRICT, WITHOUT ROWID;

        CREATE TABLE invites (
            secret_hash BLOB PRIMARY KEY CHECK (length(secret_hash) = 32),
            expires INTEGER NOT NULL,
            uses_left INTEGER NOT NULL CHECK (uses_left >= 0)
        ) STRICT;

        -- Which node joined with which invite: if an answer was lost, asking again does not cost a second use.
        CREATE TABLE redemptions (
            secret_hash BLOB NOT NULL REFERENCES invites (secret_hash) ON DELETE CASCADE,
            node BLOB NOT NULL CHECK (length(node) = 32),
            PRIMARY KEY (secret_hash, node)
        ) STRICT, WITHOUT ROWID;

        CREATE TABLE settings (
            key TEXT PRIMARY KEY,
            value TEXT NOT NULL
        ) STRICT, WITHOUT ROWID;
        """

    private static let second = """
        -- The newest withdrawal of each publisher of a file.
        CREATE TABLE withdrawals (
            file BLOB NOT NULL CHECK (length(file) = 32),
            publisher BLOB NOT NULL CHECK (length(publisher) = 32),
            statement BLOB NOT NULL,
            PRIMARY KEY (file, publisher)
        ) STRICT, WITHOUT ROWID;

        -- The files (1) and publishers (2) that the operator has denied.
        CREATE TABLE denials (
            kind INTEGER NOT NULL CHECK (kind IN (1, 2)),
            id BLOB NOT NULL CHECK (length(id) = 32),
            PRIMARY KEY (kind, id)
        ) STRICT, WITHOUT ROWID;
        """

    private static let third = """
        -- row_sum of the table's name and the other columns, in their order.
        ALTER TABLE news ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE own_version ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE holdings ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE progress ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE network ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE certificates ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE withdrawals ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE denials ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE invites ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        UPDATE news SET checksum = row_sum('news', subject, kind, issuer, statement);
        UPDATE certificates SET checksum = row_sum('certificates', subject, issuer, statement);
        UPDATE invites SET checksum = row_sum('invites', secret_hash, expires, uses_left);
        UPDATE holdings SET checksum = row_sum('holdings', file, manifest, is_own);
        UPDATE progress SET checksum = row_sum('progress', file, pieces, sha256);
        UPDATE withdrawals SET checksum = row_sum('withdrawals', file, publisher, statement);
        UPDATE denials SET checksum = row_sum('denials', kind, id);
        UPDATE own_version SET checksum = row_sum('own_version', id, version);
        UPDATE network SET checksum = row_sum('network', id, founder, key, certificate, card_version);

        -- Numbers the states of the account; the account file beside the database uses the same numbers.
        ALTER TABLE account ADD COLUMN number INTEGER NOT NULL DEFAULT 0 CHECK (number >= 0);
        ALTER TABLE account ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;
        UPDATE account SET checksum =
            row_sum('account', id, starts, ends, serving, replication, overlay, answers, number);

        -- Rows that did not match their checksums, with their values as SQL literals, for people to look at.
        CREATE TABLE damaged (
            source TEXT NOT NULL,
            content TEXT NOT NULL
        ) STRICT;
        """

    private static let fourth = """
        -- Files whose bytes may be here without a record, because the node ended while they were posted or removed.
        CREATE TABLE leftovers (
            file BLOB PRIMARY KEY CHECK (length(file) = 32)
        ) STRICT, WITHOUT ROWID;
        """

    private static let fifth = """
        -- Whether a withdrawal ended a posting that was known here; unknown for older rows. The checksums of damaged
        -- rows stay wrong.
        ALTER TABLE withdrawals ADD COLUMN is_effective INTEGER NOT NULL DEFAULT 0 CHECK (is_effective IN (0, 1));
        UPDATE withdrawals SET checksum = row_sum('withdrawals', file, publisher, statement, is_effective)
            WHERE checksum = row_sum('withdrawals', file, publisher, statement);
        """

    private static let sixth = """
        -- If this node replaces its own posting of a file with one that ends earlier, it must withdraw the old posting.
        -- These are the withdrawals that are not signed yet.
        CREATE TABLE owed_withdrawals (
            file BLOB PRIMARY KEY CHECK (length(file) = 32),
            publisher BLOB NOT NULL CHECK (length(publisher) = 32),
            statement BLOB NOT NULL,
            checksum INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        """

    private static let seventh = """
        -- The current day, and the bytes that the account's period had spent when the day began. The numbers are
        -- negative if some of the day's bytes were sent before the period began. No row until the current day is known.
        CREATE TABLE account_day (
            id INTEGER PRIMARY KEY CHECK (id = 1),
            starts INTEGER NOT NULL,
            ends INTEGER NOT NULL CHECK (ends > starts),
            serving INTEGER NOT NULL,
            replication INTEGER NOT NULL,
            overlay INTEGER NOT NULL,
            answers INTEGER NOT NULL,
            checksum INTEGER NOT NULL
        ) STRICT;
        """

    private static let eighth = """
        -- Whether a file or publisher was denied for legal reasons. The checksums of damaged rows stay wrong.
        ALTER TABLE denials ADD COLUMN is_legal INTEGER NOT NULL DEFAULT 0 CHECK (is_legal IN (0, 1));
        UPDATE denials SET checksum = row_sum('denials', kind, id, is_legal)
            WHERE checksum = row_sum('denials', kind, id);
        """

    private static let ninth = """
        -- For whom the withdrawn postings were; NULL if they were for all members.
        ALTER TABLE withdrawals ADD COLUMN audiences BLOB;
        UPDATE withdrawals SET checksum = row_sum('withdrawals', file, publisher, statement, is_effective, audiences)
            WHERE checksum = row_sum('withdrawals', file, publisher, statement, is_effective);
        """

    private static let tenth = """
        -- The links to the private files that were posted here. No other table contains their keys.
        CREATE TABLE private_links (
            file BLOB PRIMARY KEY CHECK (length(file) = 32),
            content BLOB NOT NULL CHECK (length(content) = 32),
            key BLOB NOT NULL CHECK (length(key) = 16),
            checksum INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        """

    private static let eleventh = """
        -- Bans and charters. The subject of a charter is the founder.
        CREATE TABLE network_statements (
            subject BLOB NOT NULL CHECK (length(subject) = 32),
            issuer BLOB NOT NULL CHECK (length(issuer) = 32),
            statement BLOB NOT NULL,
            checksum INTEGER NOT NULL,
            PRIMARY KEY (subject, issuer)
        ) STRICT, WITHOUT ROWID;
        """

    private static let twelfth = """
        -- How often each member that sent wrong pieces was caught, and when that last happened.
        CREATE TABLE misbehaviour (
            member BLOB PRIMARY KEY CHECK (length(member) = 32),
            wrong_pieces INTEGER NOT NULL,
            false_digests INTEGER NOT NULL,
            false_lengths INTEGER NOT NULL,
            last_at INTEGER NOT NULL,
            checksum INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        """

    private static let thirteenth = """
        -- Accounts, sessions, uploads and the other records of the website, each as JSON.
        CREATE TABLE website_records (
            kind TEXT NOT NULL,
            key TEXT NOT NULL,
            content TEXT NOT NULL,
            checksum INTEGER NOT NULL,
            PRIMARY KEY (kind, key)
        ) STRICT, WITHOUT ROWID;

        -- The downloads of a file on a day (days since 1970, UTC) from a country, at one server. An empty server or
        -- publisher is this node, whatever its identity. The country is empty if it is unknown.
        CREATE TABLE downloads (
            file BLOB NOT NULL CHECK (length(file) = 32),
            day INTEGER NOT NULL,
            country TEXT NOT NULL,
            server BLOB NOT NULL CHECK (length(server) IN (0, 32)),
            publisher BLOB NOT NULL CHECK (length(publisher) IN (0, 32)),
            complete INTEGER NOT NULL,
            partial INTEGER NOT NULL,
            bytes INTEGER NOT NULL,
            is_unreported INTEGER NOT NULL CHECK (is_unreported IN (0, 1)),
            PRIMARY KEY (file, day, country, server)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX downloads_by_day ON downloads (day);
        CREATE INDEX unreported_downloads ON downloads (publisher) WHERE is_unreported;
        """

    private static let fourteenth = """
        -- Each change of an account's tree has the next version.
        CREATE TABLE trees (
            account TEXT PRIMARY KEY,
            version INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;

        -- A path leads to the file from the version `began` until before `ended`, which is 0 while it still does.
        -- A file that was sent for a later version has an empty path. `modified` is in seconds.
        CREATE TABLE tree_files (
            account TEXT NOT NULL,
            path TEXT NOT NULL,
            ended INTEGER NOT NULL,
            file BLOB NOT NULL CHECK (length(file) = 32),
            began INTEGER NOT NULL,
            length INTEGER NOT NULL,
            modified INTEGER NOT NULL,
            kept_until INTEGER NOT NULL,
            checksum INTEGER NOT NULL,
            PRIMARY KEY (account, path, ended, file)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX tree_files_by_file ON tree_files (file);
        CREATE INDEX ended_tree_files ON tree_files (kept_until) WHERE ended <> 0;

        -- The files of sources that are posted, with their details as JSON.
        CREATE TABLE source_files (
            name TEXT PRIMARY KEY,
            file BLOB NOT NULL CHECK (length(file) = 32),
            details TEXT NOT NULL,
            checksum INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX source_files_by_file ON source_files (file);

        -- Postings that are withdrawn when no path and no publication leads to them.
        CREATE TABLE path_postings (
            file BLOB PRIMARY KEY CHECK (length(file) = 32),
            posted_at INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        """

    private static let fifteenth = """
        -- Files whose bytes are in a bucket: in the store with this URL, or if that is empty, in an object of a source
        -- (JSON). A store's object that is not wanted is being written, or has to be deleted.
        CREATE TABLE remote_files (
            file BLOB NOT NULL CHECK (length(file) = 32),
            store TEXT NOT NULL,
            object TEXT NOT NULL,
            is_wanted INTEGER NOT NULL CHECK (is_wanted IN (0, 1)),
            checksum INTEGER NOT NULL,
            PRIMARY KEY (file, store)
        ) STRICT, WITHOUT ROWID;
        """

    private static let sixteenth = """
        -- `ReaderSpeeds` in its wire format; null if none of the downloads was timed.
        ALTER TABLE downloads ADD COLUMN speeds BLOB;
        """

    private static let seventeenth = """
        -- Why this node offers each file; see `Claim`. The operator is the empty owner. `posted_name` is null if it
        -- equals `name`.
        CREATE TABLE claims (
            file BLOB NOT NULL CHECK (length(file) = 32),
            kind INTEGER NOT NULL,
            owner TEXT NOT NULL,
            key TEXT NOT NULL,
            name TEXT NOT NULL,
            posted_name TEXT,
            media_type TEXT NOT NULL,
            copies INTEGER,
            list BLOB,
            expires INTEGER,
            budget INTEGER,
            since INTEGER NOT NULL,
            names_owner INTEGER NOT NULL,
            is_unreleased INTEGER NOT NULL,
            is_withdrawn INTEGER NOT NULL,
            checksum INTEGER NOT NULL,
            PRIMARY KEY (file, kind, owner, key)
        ) STRICT, WITHOUT ROWID;

        -- Files whose postings may not match their claims yet.
        CREATE TABLE unreconciled_files (
            file BLOB PRIMARY KEY CHECK (length(file) = 32)
        ) STRICT, WITHOUT ROWID;

        INSERT INTO settings SELECT 'claims.incomplete', ''
            WHERE EXISTS (SELECT 1 FROM holdings) OR EXISTS (SELECT 1 FROM website_records);
        """

    private static let eighteenth = """
        -- Withdrawals for which the memory has no room. `number` counts them in the order of their arrival.
        CREATE TABLE archived_withdrawals (
            number INTEGER PRIMARY KEY,
            file BLOB NOT NULL CHECK (length(file) = 32),
            publisher BLOB NOT NULL CHECK (length(publisher) = 32),
            statement BLOB NOT NULL,
            is_effective INTEGER NOT NULL,
            audiences BLOB,
            sequence INTEGER NOT NULL,
            is_own INTEGER NOT NULL,
            checksum INTEGER NOT NULL,
            UNIQUE (file, publisher)
        ) STRICT;

        -- `HolderList` in its wire format.
        CREATE TABLE holder_lists (
            file BLOB NOT NULL UNIQUE CHECK (length(file) = 32),
            list BLOB NOT NULL,
            checksum INTEGER NOT NULL
        ) STRICT;
        """

    private static let nineteenth = """
        -- The steps of a `Lineage`.
        CREATE TABLE lineage (
            run INTEGER PRIMARY KEY,
            number INTEGER NOT NULL
        ) STRICT;
        CREATE INDEX lineage_by_number ON lineage (number);
        INSERT INTO lineage SELECT 0, CAST(json_extract(value, '$.readAt') AS INTEGER) FROM settings
            WHERE key = 'vault' AND CASE WHEN json_valid(value) THEN json_extract(value, '$.readAt') > 0 END;

        -- The rows that the owner has changed while the node was waiting for newer records.
        CREATE TABLE held_rows (
            source TEXT NOT NULL,
            name TEXT NOT NULL,
            PRIMARY KEY (source, name)
        ) STRICT, WITHOUT ROWID;
        """

    private static let twentieth = """
        -- The files that a path has led to, for as long as they have download counts. The path begins with its account or
        -- source. `since` and `names_owner` are those of its claim.
        CREATE TABLE ended_paths (
            path TEXT NOT NULL,
            file BLOB NOT NULL CHECK (length(file) = 32),
            names_owner INTEGER NOT NULL,
            since INTEGER NOT NULL,
            ended INTEGER NOT NULL,
            PRIMARY KEY (path, file)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX ended_paths_by_file ON ended_paths (file);

        -- The names in trees that were posted in another Unicode form than the composed one.
        CREATE TABLE spellings (
            account TEXT NOT NULL,
            path TEXT NOT NULL,
            name TEXT NOT NULL,
            PRIMARY KEY (account, path)
        ) STRICT, WITHOUT ROWID;
        """
}
