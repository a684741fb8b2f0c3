// What surrounds every page: the navigation, the user, the banner and the tab's title.

import { fill, h, patch } from "../lib/dom.js";
import { clusterName, freshness } from "../lib/freshness.js";
import { icon } from "../lib/icons.js";
import { currentRoute, href, navigate } from "../lib/router.js";
import { session, userName } from "../lib/session.js";
import { shortcut, showShortcuts } from "../lib/shortcuts.js";
import { escapeBytes, visible } from "../lib/visible.js";
import { badge } from "../lib/widgets.js";
import { bannerNotices, trouble } from "./banner.js";
import { logOut } from "./login.js";
import { ROUTES } from "./routes.js";
import { switchTheme, theme } from "./theme.js";

const SERVERS = { member: "Member", proxy: "Proxy", etcdctl: "etcdctl", snapshot: "Snapshot" };

/** @param {HTMLElement} root */
export function showFrame(root) {
  const sidebar = h("header.sidebar");
  const banner = h("div.banner", { role: "alert" });
  const main = h("main", { tabindex: -1 });
  const draw = () => {
    patch(sidebar, brand(), navigation(), footer(nextTheme));
    patch(banner, bannerNotices());
    const route = ROUTES.find(({ name }) => name === (currentRoute().name || ROUTES[0].name));
    document.title = [trouble(), route?.title ?? "Not found", clusterName(), "etcd"].filter(Boolean).join(" · ");
  };
  const nextTheme = () => {
    switchTheme();
    draw();
  };
  fill(root, h("button.skip", { onclick: () => main.focus() }, "Skip to the content"), sidebar, h("div.content", banner, main));
  draw();
  session.events.addEventListener("change", draw);
  freshness.events.addEventListener("change", draw);
  addEventListener("hashchange", draw);
  new ResizeObserver(() => main.style.setProperty("--banner-height", `${banner.offsetHeight}px`)).observe(banner);
  for (const route of ROUTES) shortcut(`g ${route.key}`, `Go to ${route.title}`, () => navigate(route.name));
  shortcut("t", "Switch the theme", nextTheme);
  shortcut("?", "Show this help", showShortcuts);
}

/** @returns {HTMLElement} */
function brand() {
  const { served_by: server, name = "", version, read_only: isReadOnly } = session.about;
  const title = `${SERVERS[server]} ${escapeBytes(name)}, version ${version}`;
  return h("div.brand",
    h("img", { src: "icon.svg", alt: "", width: 28, height: 28 }),
    h("div.grow", { title }, h("strong", "etcd"), h("div.muted.clip", `${SERVERS[server]} `, visible(name))),
    isReadOnly && badge("warn", "Read-only"));
}

/** @returns {HTMLElement} */
function navigation() {
  const current = currentRoute().name || ROUTES[0].name;
  const link = ({ name, title, icon: iconName }) => h("a", { href: href(name), "aria-current": name === current && "page" }, icon(iconName), title);
  return h("nav", { "aria-label": "Pages" }, ROUTES.map(link));
}

/** @param {() => void} nextTheme @returns {HTMLElement} */
function footer(nextTheme) {
  const button = (name, label, onclick) => h("button.quiet", { "aria-label": label, title: label, "data-key": onclick.name, onclick }, icon(name));
  return h("div.sidebar-footer",
    userName() && h("span.user.grow.clip", { title: escapeBytes(userName()) }, visible(userName())),
    session.login && button("logout", "Log out", logOut),
    button({ system: "system", light: "sun", dark: "moon" }[theme()], `Theme: ${theme()}`, nextTheme),
    button("help", "Keyboard shortcuts", showShortcuts));
}
