import Glibc

/// Lets a costly test run a few of its seeds or cases when REPETITIONS is `few`, as in `make test`, and all of them otherwise.
///
/// `make test-system` finds the files that use this type, and runs their tests in full.
package enum Repetitions {
    private static let areFew: Bool = unsafe getenv("REPETITIONS").map { unsafe String(cString: $0) } == "few"

    package static func count<Number>(_ all: Number, few: Number) -> Number { areFew ? few : all }

    package static func of<Case>(_ all: some Collection<Case>, few: Int = 1) -> [Case] { Array(all.prefix(count(all.count, few: few))) }
}
