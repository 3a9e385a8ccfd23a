/// Media types by file name extension, in the format of `/etc/mime.types`: each line has a type and its extensions, and
/// `#` begins a comment. If an extension occurs twice, the first line counts.
public struct MediaTypeTable: Sendable {
    private var types: [String: String] = [:]

    /// Ignores lines that are not in this format.
    public init(_ text: some StringProtocol) {
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.prefix { $0 != "#" }.split { $0 == " " || $0 == "\t" }
            guard let type = words.first, type.utf8.count(where: { $0 == UInt8(ascii: "/") }) == 1 else { continue }
            // Text is nearly always UTF-8, so clients are told that it is.
            let full = type.hasPrefix("text/") ? type + "; charset=utf-8" : String(type)
            for ending in words.dropFirst() {
                let ending = ending.lowercased()
                if types[ending] == nil { types[ending] = full }
            }
        }
    }

    /// The media type for a file name, or `nil` if its extension is unknown or missing.
    public func type(of name: String) -> String? {
        Self.ending(of: name).flatMap { types[$0] }
    }

    /// The extension of a file name: the text after the last dot, in lower case. A dot at the beginning marks a hidden
    /// file and starts no extension.
    public static func ending(of name: String) -> String? {
        guard let dot = name.lastIndex(of: "."), dot > name.startIndex else { return nil }
        let ending = name[name.index(after: dot)...]
        return ending.isEmpty ? nil : ending.lowercased()
    }

    /// The built-in table, the same at every node. It follows the IANA registry of media types. Extensions that the
    /// registry lacks get the type that is used by browsers and by the shared MIME database of desktops.
    public static let common = MediaTypeTable(
        """
        audio/aac aac adts
        audio/ac3 ac3
        audio/eac3 eac3 ec3
        audio/aiff aif aiff aifc
        audio/amr amr
        audio/amr-wb awb
        audio/basic au snd
        audio/flac flac
        audio/matroska mka
        audio/midi mid midi kar rmi
        audio/mp4 m4a m4b m4p m4r f4a f4b
        audio/mpeg mp3 mp2 mp1 mpga mpa
        audio/ogg ogg oga opus spx
        audio/vnd.audible.aax aax
        audio/vnd.dts dts
        audio/vnd.dts.hd dtshd
        audio/vnd.rn-realaudio ra
        audio/wav wav wave
        audio/webm weba
        audio/x-ape ape
        audio/x-caf caf
        audio/x-dff dff
        audio/x-dsf dsf
        audio/x-mod mod it s3m xm
        audio/x-mpegurl m3u
        audio/x-ms-wax wax
        audio/x-ms-wma wma
        audio/x-musepack mpc
        audio/x-scpls pls
        audio/x-tta tta
        audio/x-wavpack wv

        video/3gpp 3gp 3gpp
        video/3gpp2 3g2 3gp2
        video/dv dv
        video/matroska mkv
        video/matroska-3d mk3d
        video/mj2 mj2 mjp2
        video/mp2t ts m2t m2ts mts
        video/mp4 mp4 m4v mp4v mpg4 f4v
        video/mpeg mpeg mpg mpe m1v m2v mpv vob
        video/ogg ogv
        video/quicktime mov qt
        video/webm webm
        video/x-flv flv
        video/x-ms-asf asf asx
        video/x-ms-wmv wmv
        video/x-msvideo avi divx
        application/mxf mxf
        application/ogg ogx
        application/vnd.rn-realmedia rm rmvb

        image/apng apng
        image/avif avif avifs
        image/bmp bmp dib
        image/emf emf
        image/gif gif
        image/heic heic
        image/heif heif hif
        image/jp2 jp2 jpg2
        image/jpeg jpg jpeg jpe jfif pjpeg pjp
        image/jpm jpm
        image/jpx jpx jpf
        image/jxl jxl
        image/jxr jxr wdp hdp
        image/ktx ktx
        image/ktx2 ktx2
        image/png png
        image/svg+xml svg svgz
        image/tiff tif tiff
        image/vnd.adobe.photoshop psd psb
        image/vnd.djvu djvu djv
        image/vnd.dwg dwg
        image/vnd.dxf dxf
        image/vnd.microsoft.icon ico
        image/vnd.radiance hdr
        image/vnd.zbrush.pcx pcx
        image/webp webp
        image/wmf wmf
        image/x-adobe-dng dng
        image/x-canon-cr2 cr2
        image/x-canon-cr3 cr3
        image/x-dds dds
        image/x-exr exr
        image/x-fuji-raf raf
        image/x-nikon-nef nef
        image/x-olympus-orf orf
        image/x-panasonic-rw2 rw2
        image/x-pentax-pef pef
        image/x-portable-anymap pnm
        image/x-portable-bitmap pbm
        image/x-portable-graymap pgm
        image/x-portable-pixmap ppm
        image/x-qoi qoi
        image/x-sony-arw arw
        image/x-tga tga
        image/x-xbitmap xbm
        image/x-xcf xcf
        image/x-xpixmap xpm

        application/epub+zip epub
        application/vnd.adobe.adept+xml acsm
        application/vnd.amazon.ebook azw azw1 azw4
        application/vnd.amazon.mobi8-ebook azw3 kfx
        application/vnd.comicbook+zip cbz
        application/vnd.comicbook-rar cbr
        application/vnd.ms-htmlhelp chm
        application/vnd.palm pdb
        application/x-cb7 cb7
        application/x-cbt cbt
        application/x-fictionbook+xml fb2
        application/x-ibooks+zip ibooks
        application/x-mobipocket-ebook mobi prc
        application/x-ms-reader lit
        application/x-sony-bbeb lrf lrx

        application/ttml+xml ttml dfxp
        application/x-sami smi sami
        application/x-subrip srt
        application/x-pgs sup
        application/x-vobsub idx
        text/vtt vtt
        text/x-lrc lrc
        text/x-microdvd sub
        text/x-ssa ssa ass
        text/x-subviewer sbv

        application/pdf pdf
        application/postscript ps eps ai
        application/rtf rtf
        application/oxps oxps
        application/vnd.ms-xpsdocument xps
        application/msword doc dot
        application/onenote one onepkg
        application/vnd.apple.keynote key
        application/vnd.apple.numbers numbers
        application/vnd.apple.pages pages
        application/vnd.ms-access mdb accdb
        application/vnd.ms-excel xls xlt xla
        application/vnd.ms-excel.sheet.binary.macroenabled.12 xlsb
        application/vnd.ms-excel.sheet.macroenabled.12 xlsm
        application/vnd.ms-excel.template.macroenabled.12 xltm
        application/vnd.ms-outlook msg
        application/vnd.ms-powerpoint ppt pps pot
        application/vnd.ms-powerpoint.presentation.macroenabled.12 pptm
        application/vnd.ms-powerpoint.slideshow.macroenabled.12 ppsm
        application/vnd.ms-project mpp mpt
        application/vnd.ms-publisher pub
        application/vnd.ms-visio.drawing.main+xml vsdx
        application/vnd.ms-word.document.macroenabled.12 docm
        application/vnd.ms-word.template.macroenabled.12 dotm
        application/vnd.oasis.opendocument.chart odc
        application/vnd.oasis.opendocument.base odb
        application/vnd.oasis.opendocument.formula odf
        application/vnd.oasis.opendocument.graphics odg
        application/vnd.oasis.opendocument.graphics-template otg
        application/vnd.oasis.opendocument.presentation odp
        application/vnd.oasis.opendocument.presentation-template otp
        application/vnd.oasis.opendocument.spreadsheet ods
        application/vnd.oasis.opendocument.spreadsheet-template ots
        application/vnd.oasis.opendocument.text odt
        application/vnd.oasis.opendocument.text-master odm
        application/vnd.oasis.opendocument.text-template ott
        application/vnd.openxmlformats-officedocument.presentationml.presentation pptx
        application/vnd.openxmlformats-officedocument.presentationml.slideshow ppsx
        application/vnd.openxmlformats-officedocument.presentationml.template potx
        application/vnd.openxmlformats-officedocument.spreadsheetml.sheet xlsx
        application/vnd.openxmlformats-officedocument.spreadsheetml.template xltx
        application/vnd.openxmlformats-officedocument.wordprocessingml.document docx
        application/vnd.openxmlformats-officedocument.wordprocessingml.template dotx
        application/vnd.visio vsd vst
        application/vnd.wordperfect wpd
        application/x-abiword abw
        application/x-dvi dvi
        application/x-indesign indd
        application/x-mswrite wri
        application/x-scribus sla
        message/rfc822 eml mht mhtml
        application/mbox mbox
        text/calendar ics ifb
        text/css css
        text/csv csv
        text/html html htm shtml
        text/javascript js mjs cjs
        text/markdown md markdown mkd
        text/plain txt text log nfo diz conf cfg ini list sha1 sha256 sha512 md5 sum
        text/tab-separated-values tsv
        text/vcard vcf vcard
        text/x-asciidoc adoc asciidoc
        text/x-bibtex bib
        text/x-diff diff patch
        text/x-org org
        text/x-rst rst
        text/x-tex tex latex ltx sty cls
        application/xhtml+xml xhtml xht
        application/xml xml xsd
        application/xml-dtd dtd
        application/xslt+xml xsl xslt

        application/json json map
        application/geo+json geojson
        application/gml+xml gml
        application/gpx+xml gpx
        application/jsonl jsonl ndjson
        application/ld+json jsonld
        application/manifest+json webmanifest
        application/n-triples nt
        application/sql sql
        application/toml toml
        application/vnd.apache.arrow.file arrow feather
        application/vnd.apache.parquet parquet
        application/vnd.google-earth.kml+xml kml
        application/vnd.google-earth.kmz kmz
        application/vnd.openstreetmap.data+xml osm
        application/vnd.sqlite3 sqlite sqlite3 db3
        application/x-hdf5 h5 hdf5
        application/x-ipynb+json ipynb
        application/x-netcdf nc cdf
        application/yaml yaml yml
        text/turtle ttl

        application/gzip gz tgz taz
        application/java-archive jar war ear
        application/vnd.ms-cab-compressed cab
        application/vnd.rar rar
        application/vnd.squashfs squashfs sfs
        application/warc warc
        application/x-7z-compressed 7z
        application/x-ace-compressed ace
        application/x-archive ar
        application/x-arj arj
        application/x-brotli br
        application/x-bzip2 bz2 bz tbz tbz2 tb2
        application/x-compress z
        application/x-cpio cpio
        application/x-lha lha lzh
        application/x-lrzip lrz
        application/x-lz4 lz4
        application/x-lzip lz tlz
        application/x-lzma lzma
        application/x-lzop lzo
        application/x-ms-wim wim esd swm
        application/x-shar shar
        application/x-stuffit sit
        application/x-stuffitx sitx
        application/x-tar tar gtar
        application/x-xar xar
        application/x-xz xz txz
        application/zip zip zipx
        application/zstd zst tzst

        application/vnd.android.package-archive apk
        application/vnd.android.bundle aab
        application/vnd.appimage appimage
        application/vnd.apple.installer+xml mpkg
        application/vnd.debian.binary-package deb udeb ddeb
        application/vnd.flatpak flatpak
        application/vnd.flatpak.ref flatpakref
        application/vnd.flatpak.repo flatpakrepo
        application/vnd.microsoft.portable-executable exe dll sys
        application/vnd.ms-appx appx appxbundle msix msixbundle
        application/vnd.snap snap
        application/wasm wasm
        application/x-bat bat cmd
        application/x-chrome-extension crx
        application/x-ios-app ipa
        application/x-msi msi msp
        application/x-python-wheel whl
        application/x-rpm rpm
        application/x-sh sh bash
        application/x-xpinstall xpi
        text/x-python py

        application/vnd.efi.img img
        application/x-apple-diskimage dmg
        application/x-cue cue
        application/x-iso9660-image iso
        application/x-qemu-disk qcow2 qcow qed
        application/x-virtualbox-ova ova
        application/x-virtualbox-ovf ovf
        application/x-virtualbox-vdi vdi
        application/x-virtualbox-vhd vhd
        application/x-virtualbox-vhdx vhdx
        application/x-virtualbox-vmdk vmdk

        application/vnd.ms-fontobject eot
        application/x-font-bdf bdf
        application/x-font-pcf pcf
        application/x-font-type1 pfa pfb pfm afm
        font/collection ttc
        font/otf otf
        font/ttf ttf
        font/woff woff
        font/woff2 woff2

        application/atom+xml atom
        application/dash+xml mpd
        application/rdf+xml rdf
        application/rss+xml rss
        application/vnd.apple.mpegurl m3u8
        application/vnd.ms-sstr+xml ism
        application/vnd.ms-wpl wpl
        application/xspf+xml xspf
        text/x-opml opml

        model/3mf 3mf
        model/gltf+json gltf
        model/gltf-binary glb
        model/iges igs iges
        model/mtl mtl
        model/obj obj
        model/step step stp
        model/stl stl
        model/vnd.collada+xml dae
        model/vnd.usda usda usd usdc
        model/vnd.usdz+zip usdz
        model/vrml wrl vrml
        model/x3d+xml x3d
        application/x-3ds 3ds
        application/x-amf amf
        application/x-blender blend
        application/x-fbx fbx
        application/x-ply ply
        application/vnd.sketchup.skp skp
        text/x.gcode gcode gco

        application/metalink+xml metalink
        application/metalink4+xml meta4
        application/pgp-encrypted gpg pgp
        application/pgp-keys asc
        application/pgp-signature sig
        application/pkcs7-signature p7s
        application/vnd.adobe.flash.movie swf
        application/x-bittorrent torrent
        application/x-pem-file pem
        application/pkcs12 p12 pfx
        application/pkix-cert cer der
        application/x-x509-ca-cert crt
        application/octet-stream bin dat
        """)
}
