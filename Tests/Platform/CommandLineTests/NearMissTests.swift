import Testing
import TextFormats

@Suite struct NearMissTests {
    private let keys = ["/app/color", "/app/db/host", "/registry/pods/a", "zone"].map { Array($0.utf8) }

    @Test(
        arguments: [
            ("app/", "/app/"), ("/APP/", "/app/"), ("/app/*", "/app/"), ("'/app/'", "/app/"), ("/app//db/", "/app/db/"), ("/app/colro", "/app/color"),
            ("/registyr/", "/registry/"), ("/app/color/", "/app/color"), ("/nothing/", nil), ("", nil),
        ] as [(String, String?)])
    func `a search in pages finds the same key or folder as a look at all keys`(typed: String, meant: String?) {
        var miss = NearMiss(Array(typed.utf8))
        miss.search { from in Array(keys.drop { $0.lexicographicallyPrecedes(from) }.prefix(1)) }
        #expect(miss.meant == meant.map { Array($0.utf8) })
        #expect(NearMiss(Array(typed.utf8), among: keys).meant == miss.meant)
    }
}
