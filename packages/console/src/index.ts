import type { Cluster } from "@coterie/cluster";
import { Pages } from "./console.ts";
import type { ConsoleOptions } from "./options.ts";
import { keysPanel } from "./panels/keys.ts";
import { locksPanel } from "./panels/locks.ts";
import { groupsPanel, membersPanel } from "./panels/members.ts";
import { failedPanel, queuesPanel } from "./panels/queues.ts";
import { type Console, serve } from "./serve.ts";

export type { Access } from "./access.ts";
export type { ConsoleOptions } from "./options.ts";
export type { Action, Page, PageQuery, Panel, Row } from "./panel.ts";
export type { Console } from "./serve.ts";

/** Creates web pages that show a cluster, and let authorized users act on it. */
export function createConsole(cluster: Cluster, options: ConsoleOptions = {}): Console {
  const panels = [membersPanel, groupsPanel, queuesPanel, failedPanel, locksPanel, keysPanel].map((create) =>
    create(cluster),
  );
  const summary = (): string => {
    const { members, id } = cluster.status();
    const alive = members.filter(({ state }) => state === "alive").length;
    return `${alive} of ${members.length} nodes answer, seen from ${id}.`;
  };
  const pages = new Pages(
    [...panels, ...(options.panels ?? [])],
    summary,
    options.title ?? "Coterie",
    cluster.host.clock,
  );
  return serve(pages, options.authorize);
}
