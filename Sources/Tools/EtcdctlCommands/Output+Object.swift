import EtcdWire
import KeyTools

extension Output {
    /// One object with these fields.
    static func jsonObject(_ fields: (inout JSONWriter) -> Void) -> [UInt8] {
        json { json in
            json.open()
            fields(&json)
            json.close()
        }
    }
}
