import type { NodeId } from "@coterie/ports";
import type { Children, Digest, Entry, Leaf, SyncAnswer, SyncRequest, Verdicts } from "../../gen/replica.ts";
import { answerQueries } from "./context-sync.ts";
import { entryBytes, versionOf } from "./entry.ts";
import { digestsMax, fanout } from "./merkle.ts";
import type { Judged, Merged, Replica } from "./replica.ts";

/** Maximum number of keys in one list of a request. */
export const wantsMax = 256;

/** Answers a request from the replica's current state. No state is kept between requests. */
export function answerRequest(
  request: SyncRequest,
  parts: { readonly peer: NodeId; readonly replica: Replica; readonly messageBytesMax: number },
  now: number,
): SyncAnswer {
  const { peer, replica, messageBytesMax } = parts;
  if (request.verdicts) replica.obey(request.verdicts, peer, now);
  for (const key of request.retired?.keys.slice(0, wantsMax) ?? []) replica.retire(key, now);
  const entries: Entry[] = [];
  const verdicts: Verdicts = { gone: [], doubtful: [] };
  let bytes = 0;
  let unable = false;
  const reply = (shown: Entry, result: Judged | Merged): void => {
    if (result === "unable" || result === "doubtful") unable = true;
    if (result === "gone" || result === "doubtful") verdicts[result].push(versionOf(shown));
    if (result !== "older") return;
    // Return the newer entry at once, for example a tombstone that was just activated.
    const better = replica.toSend(shown.key, now)!;
    if (request.pull && bytes <= messageBytesMax) {
      bytes += entryBytes(better);
      entries.push(better);
    }
    // A peer that only pushes would wake this tombstone again and again.
    else if (!request.pull && better.deleted) verdicts.gone.push(versionOf(shown));
  };
  for (const given of request.push ? request.give : []) reply(given, replica.mergeSynced(given, now));
  for (const asked of request.ask) {
    const judged = replica.judge(asked, now);
    reply(asked, judged === "wanted" && replica.isDoubtful(asked) ? "doubtful" : judged);
  }
  let wantsServed = 0;
  for (const key of request.want.slice(0, wantsMax)) {
    const entry = request.pull ? replica.toSend(key, now) : undefined;
    bytes += entry ? entryBytes(entry) : 0;
    if (bytes > messageBytesMax && wantsServed > 0) break;
    wantsServed++;
    if (entry) entries.push(entry);
  }
  return {
    session: request.session,
    step: request.step,
    ...compareNodes(request.compare, replica, messageBytesMax - bytes, entries.length > 0),
    entries,
    wantsServed,
    unable,
    ...(verdicts.gone.length + verdicts.doubtful.length > 0 && { verdicts }),
    contexts: answerQueries(request.contexts, replica.context, messageBytesMax),
    knownCount: replica.context.countOf(request.syncState?.opening ?? 0),
    syncState: replica.describe(),
  };
}

/** Compares as many tree nodes as fit into the answer, and at least one if the answer is otherwise empty. */
function compareNodes(
  compare: readonly Digest[],
  replica: Replica,
  room: number,
  mayBeNone: boolean,
): Pick<SyncAnswer, "children" | "leaves" | "same"> {
  const { tree } = replica;
  const children: Children[] = [];
  const leaves: Leaf[] = [];
  const same: number[] = [];
  let left = room;
  for (const { node, high, low } of compare.slice(0, digestsMax)) {
    if (node >= tree.size) continue;
    if (tree.equals(node, high, low)) {
      same.push(node);
      continue;
    }
    const none = children.length + leaves.length === 0 && !mayBeNone;
    if (!tree.isLeaf(node)) {
      left -= fanout * 8;
      if (left < 0 && !none) continue;
      const first = tree.firstChild(node);
      const digests: number[] = [];
      for (let i = first; i < first + fanout; i++) digests.push(tree.high(i), tree.low(i));
      children.push({ node, digests });
    } else {
      const versions = replica.versionsOf(node);
      const bytes = versions.reduce((sum, { key }) => sum + key.length * 3 + 48, 0);
      if (left < bytes && !none) continue;
      left -= bytes;
      leaves.push({ node, versions });
    }
  }
  return { children, leaves, same };
}
