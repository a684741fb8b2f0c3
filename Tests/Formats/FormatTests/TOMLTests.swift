import TOML
import Testing

@Suite struct TOMLTests {
    private static let resource = """
        # A comment
        [template]
        src = "nginx.tmpl"
        keys = [
            "/é", # the first
            '/b',
        ]
        check_cmd = '''
        one
        two'''
        """

    /// The tables' keys in order, with integers as the only values.
    private func outline(_ value: TOMLValue) -> String {
        switch value {
        case .table(let table): "{" + table.entries.map { "\($0.key)=\(outline($0.value))" }.joined(separator: " ") + "}"
        case .array(let values): "[" + values.map(outline).joined(separator: " ") + "]"
        case .integer(let number): String(number)
        case .string, .float, .boolean, .dateTime: "?"
        }
    }

    private func failure(_ file: [UInt8]) throws -> TOMLError { try #require(throws: TOMLError.self) { try TOMLParser.parse(file) } }

    private static let values: [(String, TOMLValue)] = [
        (#""a\t\"\\\u00e9\U0001F600 # b""#, .string("a\t\"\\é😀 # b")), (#"'C:\new'"#, .string(#"C:\new"#)), ("''", .string("")),
        (#""\e\x41""#, .string("\u{1B}A")), ("\"\"\"\na\\  \n\n  b\n\"c\"\"\"\"\"", .string("ab\n\"c\"\"")), ("'''\\\n''''", .string("\\\n'")),
        ("+1_000", .integer(1000)), ("-0", .integer(0)), ("0xdead_BEEF", .integer(0xDEAD_BEEF)), ("0o644", .integer(420)), ("0b11", .integer(3)),
        ("-9223372036854775808", .integer(.min)), ("1.5", .float(1.5)), ("-2_0E-01", .float(-2)), ("-inf", .float(-.infinity)),
        ("false", .boolean(false)), ("2000-02-29", .dateTime("2000-02-29")), ("07:32", .dateTime("07:32")),
        ("1979-05-27 07:32:00.5-07:00", .dateTime("1979-05-27 07:32:00.5-07:00")), ("[1, [true],]", .array([.integer(1), .array([.boolean(true)])])),
    ]

    @Test(arguments: values) func `each kind of value is read`(text: String, expected: TOMLValue) throws {
        #expect(try TOMLParser.parse(bytes("key = \(text) # comment"))["key"] == expected)
    }

    @Test(arguments: [
        "1__0", "_1", "1_", "0x", "+0x1", "0o8", "1.", ".5", "1e", "01.5", "1e999", "9223372036854775808", "1900-02-29", "2020-13-01", "24:00:00",
        "07:32:00Z", "2020-01-01T", "2020-01-01T00:00:00+1", #""\uD800""#, #""\u12""#, "\"\u{1}\"", "'''a''''''", "[,]", "[1 2]", "{a=1,,}", "{",
    ])
    func `a malformed value is refused`(text: String) throws { #expect(try failure(bytes("key = " + text)).line == 1) }

    @Test(arguments: [
        ("", "{}"), ("b=1\na . 'x.y'=2\na.\"\"=3", "{b=1 a={x.y=2 =3}}"), ("[a.b]\nc=1\n[a]\nd=2", "{a={b={c=1} d=2}}"),
        ("[[a]]\nb=1\n[[a]]\n[a.c]\n[[a.d]]", "{a=[{b=1} {c={} d=[{}]}]}"), ("a.b=1\n[a.c]", "{a={b=1 c={}}}"),
        ("a={b.c=1, # comment\n b.d=2,\n}", "{a={b={c=1 d=2}}}"), ("'\u{E9}'=1\n'e\u{301}'=2", "{é=1 é=2}"),
    ])
    func `tables keep the order of the file`(text: String, expected: String) throws {
        #expect(outline(.table(try TOMLParser.parse(bytes(text)))) == expected)
    }

    @Test(arguments: [
        "a=1\n'a'=2", "[a]\n[a]", "a=1\n[a.b]", "a.b=1\n[a]", "a={}\na.b=1", "a={}\n[a.b]", "a=[]\n[[a]]", "[[a]]\n[a]", "[a]\n[[a]]",
        "[x.a]\n[x]\na.b=1",
    ])
    func `nothing is defined twice`(text: String) throws {
        #expect(try failure(bytes(text)).message.hasPrefix("\"a\" is already defined on line 1;"))
    }

    @Test func `a file gives the same table however it was saved`() throws {
        let clean = try TOMLParser.parse(bytes(Self.resource))
        let template = if case .table(let table) = clean["template"] { table } else { TOMLTable() }
        #expect(template.entries.map(\.line) == [3, 4, 8])
        #expect(template["check_cmd"] == .string("one\ntwo"))
        let (windows, oldMac) = (Self.resource.replacing("\n", with: "\r\n"), Self.resource.replacing("\n", with: "\r"))
        let files = [
            bytes("\u{FEFF}" + windows + "\r\n"), bytes(oldMac), utf16(windows, isLittleEndian: true), utf16(windows, isLittleEndian: false),
            bytes(Self.resource + " # Latin-1: ") + [0xE9],
        ]
        for file in files { #expect(try TOMLParser.parse(file) == clean) }
    }

    @Test(arguments: [
        ("password = “hunter2”", 12, "typographic"), ("password = \"hunter2”", 12, "not closed"), ("password = hunter2", 12, "double quotes"),
        (#"dest = "C:\Users\hunter2""#, 11, "single quotes"), ("mode = 0644", 8, "mode = \""), ("watch = True", 9, "lower case"),
        ("password =", 11, "missing"), ("password: hunter2", 9, "= is missing"), ("hunter2", 8, "= is missing"), ("a\u{A0}= 1", 2, "non-breaking"),
        (#"a = "é"hunter2""#, 8, "should end"), ("keys = ['hunter2'", 8, "not closed"), ("[template", 10, "add ]"), ("; hunter2", 1, "#"),
        ("a = {{hunter2}}", 5, "double quotes"), ("a = \0", 5, "NUL"),
    ])
    func `an error has its place and advice, and no value`(line: String, column: Int, advice: String) throws {
        let error = try failure(bytes("first = 1\r\n\(line)\r\n"))
        #expect(error.line == 2 && error.column == column, "\(error)")
        #expect(error.message.contains(advice))
        #expect(!error.description.contains("hunter2") && !error.description.contains("644"))
    }

    @Test func `text in another encoding is refused, not altered`() throws {
        #expect(try failure(bytes("a = '") + [0xE9, 0x27]).message.contains("UTF-8"))
        #expect(try failure(utf16("a = 1", isLittleEndian: true).dropLast()).message.contains("UTF-16"))
    }

    @Test(arguments: [("a=", "["), ("a=", "{a="), ("", "a."), ("[", "a."), ("a=", "[{a.a=")])
    func `nesting is bounded`(start: String, level: String) throws {
        #expect(try failure(bytes(start + String(repeating: level, count: 5000))).message.contains("more than 64 deep"))
    }

    @Test func `a damaged file gives a table or an error inside the file`() {
        let samples = [Self.resource, "[[a.b]]\nc={d=1}\n[a]\ne.f=2"] + Self.values.map { "a = " + $0.0 }
        var refused = 0
        for file in damagedCopies(of: samples.map(bytes), count: 4000) {
            do { _ = try TOMLParser.parse(file) } catch {
                refused += 1
                #expect(error.line + error.column <= file.count + 2, "\(file)")
            }
        }
        #expect((1..<4000).contains(refused))
    }
}
