import DataFiles
import EtcdBase
import EtcdSystem
import TestSupport
import Testing

@Suite struct LostDatabaseFilesTests {
    @Test func `no lost database takes the place of another, and all give way to a successor that needs the room`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/lmdb"
        #expect(try LostDatabaseFiles.putAside(path) == nil)
        for content in ["first", "second"] {
            try Files.replace(path, with: Bytes(content))
            let aside = try #require(try LostDatabaseFiles.putAside(path))
            #expect(try Files.read(aside) == Bytes(content))
        }
        #expect(try Files.read(path + ".damaged") == Bytes("first"))
        try Files.replace(path, with: Bytes("successor"))
        #expect(try LostDatabaseFiles.giveWay(to: 1, in: directory.path).isEmpty)
        #expect(try LostDatabaseFiles.giveWay(to: .max, in: directory.path).count == 2)
        #expect(try Files.list(directory.path) == ["lmdb"])
    }
}
