// What stands in for the cluster page when etcdctl shows a snapshot file.

import { post } from "../../lib/api.js";
import { fill, h } from "../../lib/dom.js";
import { count, hexID, size } from "../../lib/format.js";
import { href } from "../../lib/router.js";
import { session } from "../../lib/session.js";
import { visible } from "../../lib/visible.js";
import { card, emptyState, facts, loadingState, notice, pageHeader, table } from "../../lib/widgets.js";

/** @param {import("../../lib/router.js").Page} page @returns {Promise<void>} */
export async function showFile({ root, signal }) {
  const header = pageHeader("Snapshot", visible(session.about.name), h("a.button.primary", { href: href("keys") }, "Browse the keys"));
  fill(root, header, h("div.card", loadingState()));
  const status = await post("v3/maintenance/status", {}, { signal });
  const { members = [] } = await post("v3/cluster/member/list", {}, { signal });
  const columns = [
    { title: "Member", cell: (member) => visible(member.name ?? "") },
    { title: "ID", class: "mono", cell: (member) => hexID(member.ID) },
    { title: "Role", cell: (member) => (member.isLearner ? "Learner" : "Voter") },
    { title: "Peer URLs", class: "mono", cell: (member) => visible((member.peerURLs ?? []).join(", ")) },
  ];
  fill(root,
    header,
    notice("accent", "This is a file, not a running cluster. Nothing here changes, and nothing can be changed."),
    card({ title: "File" }, h("div.card-body", facts([
      ["Revision", count(status.header?.revision)],
      ["Size", size(status.dbSize)],
      status.dbSizeInUse && ["In use", size(status.dbSizeInUse)],
      status.raftIndex && ["Raft index", count(status.raftIndex)],
      status.storageVersion && ["Storage version", visible(status.storageVersion)],
    ]))),
    card({ title: "Members", note: "When the snapshot was taken" },
      members.length > 0 ? table(columns, members, (member) => member.ID) : emptyState("cluster", "The file names no members")));
}
