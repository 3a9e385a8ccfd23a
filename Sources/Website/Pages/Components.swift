import Drawing
import Operations
import Primitives

// The parts that several pages are made of.
extension Markup {
    static func section(_ title: String, id: String? = nil, _ advice: String? = nil, _ content: Markup) -> Markup {
        """
        <section\(markup: id.map { #" id="\#($0)""# })><h2>\(title)</h2>\(markup: advice.map { #"<p class="take">\#($0)</p>"# })
        \(markup: content)</section>

        """
    }

    static func figures(_ figures: [(value: String, meaning: String)]) -> Markup {
        let items: [Markup] = figures.map { #"<dl><dt>\#($0.meaning)</dt><dd><bdi>\#($0.value)</bdi></dd></dl>"# }
        return #"<div class="figures">\#(each: items)</div>"#
    }

    /// A list of `<li>` elements; nothing if there are none.
    static func list(_ items: [Markup]) -> Markup { items.isEmpty ? "" : #"<ul class="items">\#(each: items)</ul>"# }

    /// Nothing if the description is empty.
    static func notes(_ text: String) -> Markup {
        // Screen readers expect no level to be skipped after the page's title.
        let html = Markup(trusted: Notes(text).html.text.replacing(#/<h[3-6]/#) { "\($0.0) aria-level=\"2\"" })
        return text.isEmpty ? "" : #"<div class="prose" dir="auto">\#(markup: html)</div>"#
    }

    static func folded(_ summary: String, isOpen: Bool = false, _ content: Markup) -> Markup {
        #"<details class="fold"\#(if: isOpen, " open")><summary>\#(summary)</summary>\#(markup: content)</details>"#
    }

    static func warning(_ sentence: String?) -> Markup? { sentence.map { #"<p class="problem">\#($0)</p>"# } }

    /// A table whose first column names the rows.
    static func table(_ heads: [String], _ rows: [[Markup]]) -> Markup {
        let heads: [Markup] = heads.map { #"<th scope="col">\#($0)</th>"# }
        let rows: [Markup] = rows.map { cells in
            let others: [Markup] = cells.dropFirst().map { "<td>\(markup: $0)</td>" }
            return #"<tr><th scope="row">\#(markup: cells.first)</th>\#(each: others)</tr>"#
        }
        return """
            <div class="scroll whole" tabindex="0"><table><thead><tr>\(each: heads)</tr></thead>
            <tbody>\(each: rows)</tbody></table></div>
            """
    }

    static func details(_ summary: String, _ table: MarkupTable) -> Markup {
        var markup = Markup()
        table.writeDetails(summary, to: &markup)
        return markup
    }

    /// Explains the colours of a plot or the signs on a map.
    static func key(_ entries: [(sign: Markup, meaning: String)]) -> Markup {
        let items: [Markup] = entries.map {
            #"<li><svg viewBox="0 0 20 20" aria-hidden="true">\#(markup: $0.sign)</svg>\#($0.meaning)</li>"#
        }
        return #"<ul class="key">\#(each: items)</ul>"#
    }

    static func swatch(_ colour: String) -> Markup {
        #"<rect class="bar \#(colour)" x="4" y="4" width="12" height="12"/>"#
    }

    // MARK: Forms

    /// - Parameter attributes: further attributes of the input element.
    static func field(
        _ label: String, _ name: String, value: String = "", hint: String? = nil, _ attributes: Markup = ""
    ) -> Markup {
        labelled(label, hint, #"<input name="\#(name)" value="\#(value)" dir="auto" \#(markup: attributes)>"#)
    }

    static func choice(
        _ label: String, _ name: String, _ options: [(value: String, text: String)], chosen: String = "",
        hint: String? = nil
    ) -> Markup {
        let options: [Markup] = options.map {
            #"<option value="\#($0.value)"\#(if: $0.value == chosen, " selected")>\#($0.text)</option>"#
        }
        return labelled(label, hint, #"<select name="\#(name)">\#(each: options)</select>"#)
    }

    static func checkbox(_ label: String, _ name: String, isOn: Bool, hint: String? = nil) -> Markup {
        let hint: Markup? = hint.map { "<small>\($0)</small>" }
        return
            #"<label class="check"><input type="checkbox" name="\#(name)"\#(if: isOn, " checked")> \#(label)\#(markup: hint)</label>"#
    }

    static func hidden(_ name: String, _ value: String) -> Markup {
        #"<input type="hidden" name="\#(name)" value="\#(value)">"#
    }

    /// A text that can be selected, with a button that copies it. The page's script shows the button.
    static func copyable(_ label: String, _ text: String) -> Markup {
        """
        <div class="copy"><label>\(label)<input readonly value="\(text)"></label>\
        <button type="button" class="plain" hidden aria-label="Copy: \(label)">Copy</button></div>
        """
    }

    /// Like `copyable`, for the one link of a page that most people want.
    static func mainLink(_ label: String, _ link: String, button: String = "Copy link", done: String = "Copied")
        -> Markup
    {
        #"<div class="copy"><label>\#(label)<input readonly value="\#(link)"></label><button type="button" hidden data-done="\#(done)">\#(button)</button></div>"#
    }

    static func labelled(_ label: String, _ hint: String?, _ input: Markup) -> Markup {
        "<label>\(label)\(markup: input)\(markup: hint.map { "<small>\($0)</small>" })</label>"
    }
}

extension Visit {
    /// A form that changes something, with the session's token.
    func postForm(to path: String, hasFiles: Bool = false, _ fields: Markup, button: String) -> Markup {
        """
        <form method="post" action="\(path)"\(if: hasFiles, #" enctype="multipart/form-data""#)>\(markup: tokenField)
        \(markup: fields)<p><button>\(button)</button></p></form>
        """
    }

    /// A form that consists of a button.
    /// - Parameter question: the page's script asks this before it sends the form.
    func button(_ label: String, to path: String, _ fields: [(String, String)] = [], asking question: String? = nil)
        -> Markup
    {
        """
        <form class="inline" method="post" action="\(path)"\(markup: question.map { #" data-question="\#($0)""# })>\
        \(markup: tokenField)\(each: fields.map(Markup.hidden))<button class="plain">\(label)</button></form>
        """
    }

    /// The part of a long list that the query asks for, and the links to the parts before and after it.
    func paginate<Item>(_ items: [Item], in language: any ReaderLanguage = English(), keeping fields: [String] = [])
        -> (items: [Item], links: Markup)
    {
        let size = 50
        let query = fields.filter { !form[$0].isEmpty }.map { "&\($0)=\(PercentEncoding.encode(form[$0]))" }.joined()
        let (back, on) = fields.isEmpty ? (language.word(.newer), language.word(.older)) : ("Previous", "Next")
        let count = max(1, (items.count + size - 1) / size)
        let number = min(max(Int(form["page"]) ?? 1, 1), count)
        let links: Markup = """
            <nav class="pages" aria-label="\(language.word(.pages))">\
            \(if: number > 1, #"<a rel="prev" href="?page=\#(number - 1)\#(query)">\#(back)</a>"#)\
            <span>\(number) / \(count)</span>\
            \(if: number < count, #"<a rel="next" href="?page=\#(number + 1)\#(query)">\#(on)</a>"#)</nav>
            """
        return (Array(items.dropFirst((number - 1) * size).prefix(size)), count > 1 ? links : "")
    }
}

extension WallTime {
    /// `"26 December 2026"`
    var shownDate: String { English().date(self) }

    /// `"26 Dec"`
    var shortDate: String {
        let date = CalendarDate(self)
        return "\(date.day) \(English.months[date.month - 1].prefix(3))"
    }

    /// `"26 Dec, 14:05 UTC"`
    var shownTime: String { "\(shortDate), \(iso8601.dropFirst(11).prefix(5)) UTC" }
}

extension PlotAxis {
    /// An axis on which day `n` lies between `n` and `n + 1`.
    static func days(_ days: ClosedRange<Int>) -> PlotAxis {
        let ticks = stride(from: days.lowerBound, through: days.upperBound, by: days.count > 8 ? 7 : 2).map {
            Tick(value: Double($0) + 0.5, label: WallTime(day: $0).shortDate)
        }
        return PlotAxis(range: Double(days.lowerBound)...Double(days.upperBound + 1), ticks: ticks)
    }

    static func bytes(upTo largest: ByteCount) -> PlotAxis {
        numbers(upTo: Double(max(largest.bytes, 1000))) { $0 == 0 ? "0" : ByteCount(Int64($0)).shown }
    }
}
