import type { PlantedBug } from "@coterie/simulation";

function bug(
  name: string,
  what: string,
  file: string,
  change: { readonly find: string; readonly replace: string },
  suite:
    | "coordination"
    | "caches"
    | "exclusion"
    | "fail-over"
    | "rights"
    | `${"coordination" | "exclusion"}-clients`,
  withinSeeds: number,
): PlantedBug {
  return { name, what, file: new URL(`../src/${file}`, import.meta.url), ...change, withinSeeds, suite };
}

/** Typical bugs of locks and leases. Each must be found within the given number of seeds. */
export const planted: readonly PlantedBug[] = [
  bug(
    "same-token",
    "The next holder gets the token of the last one.",
    "core/locks.ts",
    {
      find: "if (holders.length === 0) lock.token = ++state.revision;",
      replace: "if (holders.length === 0) lock.token = state.revision;",
    },
    "coordination",
    5,
  ),
  bug(
    "ghosts",
    "Ephemeral files stay when their session ends.",
    "core/sessions.ts",
    { find: "for (const path of [...files]) remove(state, path);", replace: "" },
    "coordination",
    5,
  ),
  bug(
    "stuck-lock",
    "A session that ends keeps its locks.",
    "core/sessions.ts",
    {
      find: "for (const request of held) release(state, { session, request }, time, granted, isLost);",
      replace: "",
    },
    "coordination",
    5,
  ),
  bug(
    "no-limit",
    "A lock has no limit of holders.",
    "core/locks.ts",
    { find: "return holders.length < places && holders.every(", replace: "return true || holders.every(" },
    "exclusion",
    5,
  ),
  bug(
    "holder-not-told",
    "The work is not aborted when its lease is over.",
    "../../service-kit/src/blocks/sessions/lease-deadline.ts",
    { find: "this.#clock.wake(until, this.#lapsed);", replace: "this.#clock.wake(until, () => {});" },
    "exclusion",
    60,
  ),
  bug(
    "watch-misses",
    "A watch that resumes skips the first change.",
    "core/history.ts",
    {
      find: "for (let i = firstAfter(changes, after);",
      replace: "for (let i = firstAfter(changes, after) + 1;",
    },
    "coordination",
    5,
  ),
  bug(
    "writer-does-not-wait",
    "A write is acknowledged before the nodes that cache the file have seen it.",
    "node/files.ts",
    { find: "if (result.unseen !== undefined) {", replace: "if (false) {" },
    "caches",
    20,
  ),
  bug(
    "renewals-do-not-count",
    "A session ends after one lease, however often it is renewed.",
    "core/sessions.ts",
    { find: "  extend(state, session, time);\n  const { requests }", replace: "  const { requests }" },
    "fail-over",
    5,
  ),
  bug(
    "rights-checked-too-early",
    "A member checks a client's right before it proposes the command, and not when the command is applied.",
    "node/clients/client-requests.ts",
    {
      find: "log.propose(signed(order, from), wait)",
      replace: `log
        .read(signed({ type: "read", path: (order as { path?: string }).path ?? "/" }, from), wait)
        .then((may) => (may && "refused" in Object(may) ? (may as never) : log.propose(order, wait)))`,
    },
    "rights",
    10,
  ),
  bug(
    "rights-outlive-a-cache",
    "Withdrawing a right does not wait for clients that cache files which they may not read any more.",
    "core/caches.ts",
    { find: "if (isClients && touched.has(listsFolder)) return true;", replace: "void isClients;" },
    "rights",
    10,
  ),
  bug(
    "follower-applies-twice",
    "A node without a vote gets the last command that it has applied again.",
    "../../../foundation/log-engine/src/follow/feed.ts",
    {
      find: "(at) => this.#commands[at]!.index > index",
      replace: "(at) => this.#commands[at]!.index >= index",
    },
    "coordination",
    20,
  ),
  bug(
    "holder-counts-as-idle",
    "A client closes its session while it holds a lock.",
    "node/coordination.ts",
    { find: "this.#works.size > 0 || ", replace: "" },
    "exclusion-clients",
    10,
  ),
  bug(
    "client-keeps-old-files",
    "A client confirms a change, and still reads the old file from its cache.",
    "node/caches.ts",
    { find: "this.#readAt !== revision || ", replace: "" },
    "coordination-clients",
    10,
  ),
];
