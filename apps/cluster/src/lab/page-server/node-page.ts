import { consistencyOf, timeoutMsOf } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import type { Entry } from "../../gen/store.ts";
import { headersOf } from "../../http/content.ts";
import type { PageContext, ServerExtension } from "../../http/server.ts";
import type { Reports } from "../node/reports.ts";
import { type KeysView, type KeyView, loadPrefix, type OwnView } from "../view/view.ts";
import { liveRoute } from "./live.ts";
import { pageRoutes } from "./routes.ts";

export interface NodePageOptions {
  /** The address to which browsers are redirected, if the page is served elsewhere. */
  readonly elsewhere?: () => string | undefined;
  /** Whether the node stores shared texts. Default: false. */
  readonly hasDocuments?: boolean;
  /** The members' reports. If undefined, `/live` and `/report` are not served. */
  readonly reports?: Pick<Reports, "own" | "all">;
}

interface EntryRoute {
  Querystring: { key?: string; consistency?: string; timeoutMs?: string };
}

const shownMax = 200;
const listMs = 1_000;
const keysMax = 20;
/** More changes than the load makes between two requests of the page. */
const changesSeen = 5_000;

/** The beginning of a value, if it is text. */
function textOf({ value, contentType }: Entry): string | undefined {
  if ("content-encoding" in headersOf(contentType)) return undefined;
  try {
    // With `stream`, a character that is truncated at the end is omitted, and does not cause an error.
    const text = new TextDecoder("utf-8", { fatal: true }).decode(value.subarray(0, shownMax), {
      stream: true,
    });
    return text.includes("\0") ? undefined : text + (value.length > shownMax ? " ..." : "");
  } catch {
    return undefined;
  }
}

/** The page of a single node. */
export function nodePage(options: NodePageOptions = {}): NonNullable<ServerExtension["addPage"]> {
  return (server, context) => {
    pageRoutes(server, { ...context, elsewhere: options.elsewhere });
    viewRoutes(server, context, options);
  };
}

/** Adds `GET /live`, `/overview` and `/entry` for the page, and `GET /report` for the supervisor. */
function viewRoutes(
  server: FastifyInstance,
  { store, cluster, members }: PageContext,
  { hasDocuments = false, reports }: NodePageOptions,
): void {
  const shown = (entry: Entry): KeyView => {
    const { key, revision, value } = entry;
    return { key, revision, group: store.groupOf(key), bytes: value.length, text: textOf(entry) };
  };
  // The page asks twice a second, so each value is decoded only once.
  let known = new Map<string, KeyView>();
  const keys = (): KeysView => {
    const latest = store
      .latest({ changes: changesSeen, exceptPrefix: loadPrefix, also: [...known.keys()] })
      .slice(0, keysMax)
      .map(({ key, revision, entry }) => {
        const before = known.get(key);
        return before?.revision === revision ? { ...before, group: store.groupOf(key) } : shown(entry());
      });
    known = new Map(latest.map((view) => [view.key, view]));
    return { count: store.size(), latest };
  };

  server.get("/overview", async () => ({
    cluster,
    ...store.status(),
    keys: store.size(),
    members: (await members?.list(listMs)) ?? [],
    latest: store.latest().map(({ entry }) => shown(entry())),
  }));

  // Like `GET /kv/KEY`, but for the page, where a missing key is not an error.
  server.get<EntryRoute>("/entry", async ({ query }) => {
    const wait = { timeoutMs: timeoutMsOf(query) };
    const entry = await store.read(query.key ?? "", consistencyOf(query), wait);
    return { entry: entry ? shown(entry) : null };
  });

  if (reports === undefined) return;
  server.get("/report", (): OwnView => ({ cluster, report: reports.own(), keys: keys() }));
  liveRoute(server, async () => {
    const nodes = Array.from(await reports.all(), ([id, report]) => ({ id, report }));
    nodes.sort((a, b) => a.id.localeCompare(b.id, "en", { numeric: true }));
    return { cluster, seenFrom: store.status().id, nodes, keys: keys(), hasDocuments };
  });
}
