import EtcdBase

/// Plain requests before anybody serves them: what the gate says of their heads, and how long their bodies may be.
extension HTTPServer {
    /// A plain request's head is complete.
    func admit(_ stream: ServerStream) {
        stream.wasPlain = true
        guard let connection = stream.connection, connection.traffic != .grpc else { return }
        let admission = gate.admit(stream.head, isSecure: connection.isSecure)
        if let wait = admission.wait {
            stream.awaitsGate = true
            return wait { [weak self, handle = stream.handle] in self?.admitAgain(handle) }
        }
        stream.fields = admission.fields
        if admission.hasLoginOfProxy { stream.head.setLoginOfProxyAside() }
        stream.answer = admission.answer
        stream.bodyLimit = admission.bodyLimit
        guard let translation = admission.translation else { return }
        var timeout: Interval?
        if !stream.head.timeout.isEmpty {
            timeout = parseGRPCTimeout(stream.head.span(stream.head.timeout))
            guard timeout != nil else {
                let text = "invalid grpc-timeout: \(stream.head.text(stream.head.timeout))"
                stream.answer = translation.failure(GRPCStatus(code: GRPCCode.invalidArgument, message: text))
                return
            }
        }
        switch grpc?.route(translation.path.span) ?? .unimplemented {
        case .unary(let method):
            stream.kind = .translatedUnary
            stream.method = method
        case .streaming(let method):
            stream.kind = .translatedStreaming
            stream.method = method
        case .unimplemented:
            let text = unimplementedText(translation.path.span)
            stream.answer = translation.failure(GRPCStatus(code: GRPCCode.unimplemented, message: text))
            return
        }
        stream.translation = translation
        stream.isVouchedFor = admission.isOfCertificateOwner
        if let timeout { setDeadline(stream, timeout) }
    }

    private func admitAgain(_ handle: StreamHandle) {
        guard let stream = self.stream(handle), !stream.ended, let connection = stream.connection else { return }
        stream.awaitsGate = false
        admit(stream)
        guard !stream.awaitsGate else { return }
        connection.admitted(stream)
    }

    /// The longest body of this request that is kept; streams of messages may be longer.
    func bodyBytesMax(_ stream: ServerStream) -> Int {
        stream.translation == nil ? stream.bodyLimit?.bytesMax ?? limits.bodyBytesMax : limits.translatedBytesMax
    }

    /// Keeps a piece of a body. False when there is too much of it: the request is refused.
    func holdBody(_ stream: ServerStream, _ bytes: RawSpan) -> Bool {
        guard stream.pending.count + bytes.byteCount <= bodyBytesMax(stream) else {
            refuseLargeBody(stream, stream.pending.count + bytes.byteCount)
            return false
        }
        return hold(stream, bytes)
    }

    func refuseLargeBody(_ stream: ServerStream, _ count: Int) {
        if let refusal = stream.bodyLimit?.refusal { return refuse(stream, with: refusal) }
        guard stream.translation != nil else { return refuse(stream, status: 413, "request body too large\n") }
        refuse(
            stream, code: GRPCCode.resourceExhausted,
            "request of more than \(limits.translatedBytesMax) bytes (\(count)); --max-request-bytes limits it")
    }

    func closeTranslated(_ stream: ServerStream) {
        let call = TranslatedCall(stream, self)
        call.countUntranslated(-stream.untranslatedBytes)
        stream.translation?.closed(call)
    }
}
