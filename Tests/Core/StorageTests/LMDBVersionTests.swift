import Testing

@testable import Storage

@Suite struct LMDBVersionTests {
    @Test func `the library of this build is a tested one`() throws { try LMDBVersion.linked.checkIsTested(for: "lmdb") }

    @Test(arguments: [[0, 9, 23], [0, 9, 70], [0, 10, 24], [1, 9, 31]] as [[Int32]])
    func `another release is refused by name, and the store does not count as damaged`(numbers: [Int32]) throws {
        let version = LMDBVersion(major: numbers[0], minor: numbers[1], patch: numbers[2])
        let error = try #require(throws: BackendError.self) { try version.checkIsTested(for: "data/lmdb") }
        #expect(error.description.contains("data/lmdb") && error.description.contains("LMDB \(version),") && error.description.contains("0.9.24"))
        #expect(error.damage == nil)
    }
}
