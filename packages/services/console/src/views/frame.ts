import type { Rights } from "../access.ts";
import type { ActionRecord } from "../actions/action-log.ts";
import { linkTo } from "../address.ts";
import { assetAddress } from "../assets/index.ts";
import { documentationAddress } from "../documentation.ts";
import { type Html, html } from "../html.ts";
import type { Panel } from "../panel.ts";

export type Notice = Pick<ActionRecord, "state" | "result">;

interface Frame {
  readonly title: string;
  /** Undefined if the user has no access. */
  readonly panels?: readonly Panel[];
  /** The open panel; undefined on the first page. */
  readonly panel?: Panel | undefined;
  readonly rights?: Rights;
  readonly notice?: Notice | undefined;
  readonly content: Html;
}

export const sectionOf = ({ section, title }: Panel): string => section ?? title;

function renderMenu(panels: readonly Panel[], open: Panel | undefined): Html {
  const sections = Map.groupBy(
    panels.filter(({ isHidden }) => !isHidden),
    sectionOf,
  );
  const link = (text: string, panel: string, isOpen: boolean): Html =>
    html`<a href="${linkTo({ panel })}"${isOpen && html` aria-current="page"`}>${text}</a>`;
  const links = [...sections].map(([section, [first]]) =>
    link(section, first!.title, open !== undefined && sectionOf(open) === section),
  );
  return html`<nav class="menu" aria-label="Pages">${link("Overview", "", open === undefined)}${links}</nav>`;
}

export function renderFrame({ title, panels, panel, rights, notice, content }: Frame): Html {
  const isReader = rights?.may === "read" && rights.actions.length === 0;
  const who = [rights?.user, isReader && "read only"].filter(Boolean).join(" · ");
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${panel ? `${panel.title} - ${title}` : title}</title>
<link rel="icon" href="${assetAddress("icon")}">
<link rel="stylesheet" href="${assetAddress("style")}">
<script type="module" src="${assetAddress("script")}"></script>
</head>
<body>
<header><a class="skip" href="#content">Skip the menu</a>
<div class="top"><img src="${assetAddress("icon")}" alt="" width="30" height="30"><h1>${title}</h1>
<span class="who">${who}</span><span id="live"></span></div>
${panels && renderMenu(panels, panel)}</header>
<main id="content" tabindex="-1">${content}</main>
${panels && html`<footer><a href="${documentationAddress()}">Documentation</a></footer>`}
<div id="notices" role="status">${notice && renderNotice(notice)}</div>
</body></html>`;
}

export function renderNotice({ state, result }: Notice): Html {
  return html`<p class="notice ${state}">${result}</p>`;
}

export function renderMessage(heading: string, text: string): Html {
  return html`<section class="card"><h2>${heading}</h2><p class="quiet">${text}</p></section>`;
}
