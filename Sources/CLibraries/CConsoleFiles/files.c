// The console's web files, compiled into the programs. A test compares this list with the folder `Services/Console/Web`.
#include "console_files.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const struct console_file files[] = {
    {"app.js", (const unsigned char[]){
#embed "../../Services/Console/Web/app.js" suffix(, 0)
    }},
    {"icon.svg", (const unsigned char[]){
#embed "../../Services/Console/Web/icon.svg" suffix(, 0)
    }},
    {"index.html", (const unsigned char[]){
#embed "../../Services/Console/Web/index.html" suffix(, 0)
    }},
    {"lib/api.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/api.js" suffix(, 0)
    }},
    {"lib/bytes.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/bytes.js" suffix(, 0)
    }},
    {"lib/dialog.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/dialog.js" suffix(, 0)
    }},
    {"lib/dom.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/dom.js" suffix(, 0)
    }},
    {"lib/format.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/format.js" suffix(, 0)
    }},
    {"lib/freshness.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/freshness.js" suffix(, 0)
    }},
    {"lib/icons.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/icons.js" suffix(, 0)
    }},
    {"lib/paging.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/paging.js" suffix(, 0)
    }},
    {"lib/poll.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/poll.js" suffix(, 0)
    }},
    {"lib/rights.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/rights.js" suffix(, 0)
    }},
    {"lib/router.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/router.js" suffix(, 0)
    }},
    {"lib/session.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/session.js" suffix(, 0)
    }},
    {"lib/shortcuts.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/shortcuts.js" suffix(, 0)
    }},
    {"lib/storage.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/storage.js" suffix(, 0)
    }},
    {"lib/visible.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/visible.js" suffix(, 0)
    }},
    {"lib/widgets.js", (const unsigned char[]){
#embed "../../Services/Console/Web/lib/widgets.js" suffix(, 0)
    }},
    {"pages/access/access.css", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/access/access.css" suffix(, 0)
    }},
    {"pages/access/access.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/access/access.js" suffix(, 0)
    }},
    {"pages/access/change.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/access/change.js" suffix(, 0)
    }},
    {"pages/access/permissions.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/access/permissions.js" suffix(, 0)
    }},
    {"pages/access/roles.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/access/roles.js" suffix(, 0)
    }},
    {"pages/access/users.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/access/users.js" suffix(, 0)
    }},
    {"pages/cluster/changes.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/changes.js" suffix(, 0)
    }},
    {"pages/cluster/cluster.css", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/cluster.css" suffix(, 0)
    }},
    {"pages/cluster/cluster.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/cluster.js" suffix(, 0)
    }},
    {"pages/cluster/doctor.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/doctor.js" suffix(, 0)
    }},
    {"pages/cluster/download.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/download.js" suffix(, 0)
    }},
    {"pages/cluster/file.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/file.js" suffix(, 0)
    }},
    {"pages/cluster/findings.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/findings.js" suffix(, 0)
    }},
    {"pages/cluster/learner.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/learner.js" suffix(, 0)
    }},
    {"pages/cluster/members.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/members.js" suffix(, 0)
    }},
    {"pages/cluster/model.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/model.js" suffix(, 0)
    }},
    {"pages/cluster/plots.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/plots.js" suffix(, 0)
    }},
    {"pages/cluster/rights.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/rights.js" suffix(, 0)
    }},
    {"pages/cluster/timeline.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/timeline.js" suffix(, 0)
    }},
    {"pages/cluster/verdict.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/cluster/verdict.js" suffix(, 0)
    }},
    {"pages/keys/deletion.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/deletion.js" suffix(, 0)
    }},
    {"pages/keys/editor.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/editor.js" suffix(, 0)
    }},
    {"pages/keys/export.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/export.js" suffix(, 0)
    }},
    {"pages/keys/folder-panel.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/folder-panel.js" suffix(, 0)
    }},
    {"pages/keys/history.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/history.js" suffix(, 0)
    }},
    {"pages/keys/import.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/import.js" suffix(, 0)
    }},
    {"pages/keys/key-panel.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/key-panel.js" suffix(, 0)
    }},
    {"pages/keys/keys.css", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/keys.css" suffix(, 0)
    }},
    {"pages/keys/keys.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/keys.js" suffix(, 0)
    }},
    {"pages/keys/live.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/live.js" suffix(, 0)
    }},
    {"pages/keys/path.css", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/path.css" suffix(, 0)
    }},
    {"pages/keys/place.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/place.js" suffix(, 0)
    }},
    {"pages/keys/plan-dialog.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/plan-dialog.js" suffix(, 0)
    }},
    {"pages/keys/plan.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/plan.js" suffix(, 0)
    }},
    {"pages/keys/prefix.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/prefix.js" suffix(, 0)
    }},
    {"pages/keys/row-list.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/row-list.js" suffix(, 0)
    }},
    {"pages/keys/search.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/search.js" suffix(, 0)
    }},
    {"pages/keys/store-v2.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/store-v2.js" suffix(, 0)
    }},
    {"pages/keys/store-v3.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/store-v3.js" suffix(, 0)
    }},
    {"pages/keys/store.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/store.js" suffix(, 0)
    }},
    {"pages/keys/toolbar.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/toolbar.js" suffix(, 0)
    }},
    {"pages/keys/tree-view.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/tree-view.js" suffix(, 0)
    }},
    {"pages/keys/tree.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/tree.js" suffix(, 0)
    }},
    {"pages/keys/undo.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/undo.js" suffix(, 0)
    }},
    {"pages/keys/values/diff.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/values/diff.js" suffix(, 0)
    }},
    {"pages/keys/values/hex.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/values/hex.js" suffix(, 0)
    }},
    {"pages/keys/values/highlight.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/values/highlight.js" suffix(, 0)
    }},
    {"pages/keys/values/json.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/values/json.js" suffix(, 0)
    }},
    {"pages/keys/values/listing.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/values/listing.js" suffix(, 0)
    }},
    {"pages/keys/values/readings.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/values/readings.js" suffix(, 0)
    }},
    {"pages/keys/values/text.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/values/text.js" suffix(, 0)
    }},
    {"pages/keys/versions.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/keys/versions.js" suffix(, 0)
    }},
    {"pages/leases/lease-view.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/leases/lease-view.js" suffix(, 0)
    }},
    {"pages/leases/lease.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/leases/lease.js" suffix(, 0)
    }},
    {"pages/leases/leases.css", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/leases/leases.css" suffix(, 0)
    }},
    {"pages/leases/leases.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/leases/leases.js" suffix(, 0)
    }},
    {"pages/leases/list-view.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/leases/list-view.js" suffix(, 0)
    }},
    {"pages/leases/locks-view.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/leases/locks-view.js" suffix(, 0)
    }},
    {"pages/leases/search.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/leases/search.js" suffix(, 0)
    }},
    {"pages/load/cures.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/cures.js" suffix(, 0)
    }},
    {"pages/load/database.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/database.js" suffix(, 0)
    }},
    {"pages/load/load.css", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/load.css" suffix(, 0)
    }},
    {"pages/load/load.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/load.js" suffix(, 0)
    }},
    {"pages/load/refresh.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/refresh.js" suffix(, 0)
    }},
    {"pages/load/rewrites.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/rewrites.js" suffix(, 0)
    }},
    {"pages/load/space.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/space.js" suffix(, 0)
    }},
    {"pages/load/squarify.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/squarify.js" suffix(, 0)
    }},
    {"pages/load/traffic.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/traffic.js" suffix(, 0)
    }},
    {"pages/load/treemap.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/treemap.js" suffix(, 0)
    }},
    {"pages/load/usage.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/usage.js" suffix(, 0)
    }},
    {"pages/load/watches.js", (const unsigned char[]){
#embed "../../Services/Console/Web/pages/load/watches.js" suffix(, 0)
    }},
    {"shell/banner.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/banner.js" suffix(, 0)
    }},
    {"shell/frame.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/frame.js" suffix(, 0)
    }},
    {"shell/login.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/login.js" suffix(, 0)
    }},
    {"shell/pages.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/pages.js" suffix(, 0)
    }},
    {"shell/pulse.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/pulse.js" suffix(, 0)
    }},
    {"shell/routes.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/routes.js" suffix(, 0)
    }},
    {"shell/secret.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/secret.js" suffix(, 0)
    }},
    {"shell/theme.js", (const unsigned char[]){
#embed "../../Services/Console/Web/shell/theme.js" suffix(, 0)
    }},
    {"styles/base.css", (const unsigned char[]){
#embed "../../Services/Console/Web/styles/base.css" suffix(, 0)
    }},
    {"styles/content.css", (const unsigned char[]){
#embed "../../Services/Console/Web/styles/content.css" suffix(, 0)
    }},
    {"styles/controls.css", (const unsigned char[]){
#embed "../../Services/Console/Web/styles/controls.css" suffix(, 0)
    }},
    {"styles/frame.css", (const unsigned char[]){
#embed "../../Services/Console/Web/styles/frame.css" suffix(, 0)
    }},
};

int console_file_count(void) { return sizeof files / sizeof files[0]; }

struct console_file console_file_at(int index) { return files[index]; }
