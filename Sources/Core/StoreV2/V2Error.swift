import EtcdBase

/// Why a v2 request was refused: a code and its text (errors.tsv), a cause, and the store's index at that time.
package struct V2Error: Error, Equatable, Sendable {
    package enum Code: UInt16, Sendable, CaseIterable {
        case keyNotFound = 100
        case compareFailed = 101
        case notFile = 102
        case notDirectory = 104
        case nodeExists = 105
        case rootIsReadOnly = 107
        case directoryNotEmpty = 108
        case unauthorized = 110
        case previousValueRequired = 201
        case ttlNotANumber = 202
        case indexNotANumber = 203
        case invalidField = 209
        case invalidForm = 210
        case refreshHasValue = 211
        case refreshNeedsTTL = 212
        case raftInternal = 300
        case duringElection = 301
        case watcherCleared = 400
        case eventIndexCleared = 401
    }

    package var code: Code
    package var cause: String
    /// 0 where the store was not asked.
    package var index: UInt64

    package init(_ code: Code, _ cause: String, index: UInt64 = 0) {
        self.code = code
        self.cause = cause
        self.index = index
    }

    package var message: String {
        switch code {
        case .keyNotFound: "Key not found"
        case .compareFailed: "Compare failed"
        case .notFile: "Not a file"
        case .notDirectory: "Not a directory"
        case .nodeExists: "Key already exists"
        case .rootIsReadOnly: "Root is read only"
        case .directoryNotEmpty: "Directory not empty"
        case .unauthorized: "The request requires user authentication"
        case .previousValueRequired: "PrevValue is Required in POST form"
        case .ttlNotANumber: "The given TTL in POST form is not a number"
        case .indexNotANumber: "The given index in POST form is not a number"
        case .invalidField: "Invalid field"
        case .invalidForm: "Invalid POST form"
        case .refreshHasValue: "Value provided on refresh"
        case .refreshNeedsTTL: "A TTL must be provided on refresh"
        case .raftInternal: "Raft Internal Error"
        case .duringElection: "During Leader Election"
        case .watcherCleared: "watcher is cleared due to etcd recovery"
        case .eventIndexCleared: "The event in requested index is outdated and cleared"
        }
    }

    package var httpStatus: UInt16 {
        switch code {
        case .keyNotFound: 404
        case .notFile, .directoryNotEmpty: 403
        case .unauthorized: 401
        case .compareFailed, .nodeExists: 412
        case .raftInternal, .duringElection: 500
        case .notDirectory, .rootIsReadOnly, .previousValueRequired, .ttlNotANumber, .indexNotANumber, .invalidField, .invalidForm,
            .refreshHasValue, .refreshNeedsTTL, .watcherCleared, .eventIndexCleared:
            400
        }
    }

    /// `{"errorCode":100,"message":"Key not found","cause":"/a","index":7}`, without a newline. Answers to clients leave out the prefix
    /// `/1` of the cause.
    package func write(into out: inout ByteBuffer, without prefix: [UInt8] = []) {
        out.append("{\"errorCode\":\(code.rawValue),\"message\":\"\(message)\"")
        let shown = cause.utf8.starts(with: prefix) ? String(Substring(cause.utf8.dropFirst(prefix.count))) : cause
        if !shown.isEmpty {
            out.append(",\"cause\":")
            out.append(jsonString: shown, .html)
        }
        out.append(",\"index\":\(index)}")
    }
}
