/// The pages for browsers. They hold no scripts.
enum Pages {
    static let start = page(
        "etcd discovery",
        """
        <h1>etcd discovery</h1>
        <p>Members of a new etcd cluster find each other here. Make a token for the cluster, and start each member with it.</p>
        <form action="/new" method="post">
        <label>Members <input name="size" type="number" value="3" min="\(Registry.sizes.lowerBound)" max="\(Registry.sizes.upperBound)"></label>
        <button>Make a token</button>
        </form>
        <p>From a shell: <code>curl '<var>this address</var>/new?size=3'</code></p>
        """)

    static func token(_ token: String, _ origin: String, _ founders: Registry.Founders) -> String {
        let rows = founders.members.enumerated().map { place, founder in
            let value = escaped(String(decoding: founder.value, as: UTF8.self))
            return
                "<tr><td>\(place + 1)<td><code>\(escaped(founder.id))</code><td><code>\(value)</code><td>\(place < founders.size ? "" : "too late")\n"
        }
        let url = escaped("\(origin)/\(token)")
        let state =
            founders.isComplete
            ? "All \(founders.size) members have registered. To add another member, use <code>etcdctl member add</code>."
            : "\(founders.members.count) of \(founders.size) members have registered. This page refreshes automatically."
        let next = """
            <h2>Start the next member</h2>
            <pre>etcd --name <var>NAME</var> \\
              --initial-advertise-peer-urls http://<var>ADDRESS</var>:2380 --listen-peer-urls http://<var>ADDRESS</var>:2380 \\
              --advertise-client-urls http://<var>ADDRESS</var>:2379 --listen-client-urls http://<var>ADDRESS</var>:2379 \\
              --discovery \(url)</pre>
            """
        return page(
            "etcd discovery: \(founders.members.count) of \(founders.size)",
            """
            <h1>A cluster of \(founders.size)</h1>
            <p>\(state)</p>
            <table><tr><th><th>member id<th>name and address<th>
            \(rows.joined())</table>
            \(founders.isComplete ? "" : next)
            """, reloads: !founders.isComplete)
    }

    private static func page(_ title: String, _ body: String, reloads: Bool = false) -> String {
        """
        <!doctype html>
        <html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">\(reloads ? "<meta http-equiv=\"refresh\" content=\"3\">" : "")
        <title>\(title)</title>
        <style>body{font:16px/1.5 sans-serif;max-width:50em;margin:2em auto;padding:0 1em}pre{background:#eee;padding:1em;overflow:auto}
        td,th{text-align:left;padding:.2em 1em .2em 0}</style>
        \(body)
        </html>

        """
    }

    static func escaped(_ text: String) -> String {
        text.map { character in
            switch character {
            case "<": "&lt;"
            case ">": "&gt;"
            case "&": "&amp;"
            case "\"": "&quot;"
            case "'": "&#39;"
            default: String(character)
            }
        }.joined()
    }
}
