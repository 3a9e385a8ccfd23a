import Claims
import Testing

@Suite("What is private") struct PrivacyTests {
    @Test(
        arguments: [
            ("a/b.zip", nil), (".git/config", .hidden), ("a\\.b", .hidden), ("config.PHP.bak", .program),
            ("index.php/secret", .program), ("www.php.net/a.zip", nil), ("php", nil),
            ("a.php5", .program), ("cgi-bin/run", .program),
        ] as [(String, Privacy?)])
    func `follows from a path`(path: String, privacy: Privacy?) {
        #expect(Privacy(ofPath: path.split(separator: "/").map(String.init)) == privacy)
    }

    @Test(arguments: [
        ("deny from all", [true, true]), ("\u{FEFF}Order deny,allow\r\nDeny from ALL\r\n", [true, true]),
        ("<IfModule authz_core_module>\n Require all denied\n</IfModule>", [true, true]),
        ("AuthType Basic\nRequire valid-user", [true, true]), ("Require ip 10.0.0.0/8", [true, true]),
        ("<Files *.log>\ndeny from all\n</Files>", [true, false]),
        ("<Files ~ \"\\.(?i:LOG)$\">\nRequire all denied\n</Files>\nOptions -Indexes", [true, false]),
        ("<LimitExcept GET HEAD>\nRequire valid-user\n</LimitExcept>", [false, false]),
        ("Require all granted\nRequire not ip 192.0.2.1\nDeny from 192.0.2.2\n# deny from all", [false, false]),
        ("Order allow,deny\nAllow from 10.0.0.1", [true, true]), ("Order Allow, Deny\nAllow from all", [false, false]),
        ("<Files *.log>\nOrder allow,deny\n</Files>\nAllow from all", [true, false]),
        ("Deny from \"all\"", [true, true]),
        ("RewriteRule .* - [F]", [true, true]), ("RewriteRule !\\.jpg$ - [F]", [true, false]),
        ("RewriteRule ^OLD/.*\\.log$ - [NC,R=404,L]", [true, false]),
        ("RewriteCond %{HTTP_REFERER} !example\nRewriteRule . - [F]\nRewriteRule ^a$ /b [R=301]", [false, false]),
        ("RewriteCond %{HTTP_COOKIE} !logged_in\nRewriteRule \\.log$ /login [R]", [true, false]),
        ("RedirectMatch 403 ^/site/old/e", [true, false]),
        ("Redirect gone /old/a.jpg\nRedirect 301 /old /new", [false, true]),
        ("AddHandler application/x-httpd-php .LOG\nAddType image/jpeg jpg", [true, false]),
    ])
    func `follows from an .htaccess file`(text: String, closed: [Bool]) {
        #expect(
            ["error.log", "a.jpg"].map { AccessRules(text, depth: 2).closes(["www", "site", "old", $0]) } == closed)
    }
}

extension AccessRules {
    fileprivate func closes(_ path: [String]) -> Bool {
        var expressions = Expressions()
        return closes(path, using: &expressions)
    }
}
