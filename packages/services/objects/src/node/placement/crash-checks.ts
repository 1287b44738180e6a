// A node whose address refuses connections has probably crashed. That is only a hint, so the node gets a chance to object: its
// entry in the list of nodes is marked as doubted, and a live node then writes its entry again. An entry that stays marked is
// removed, as if its lease had ended. A wrong removal costs repeated work but never safety, because commits are conditional.
import { asRunningWork, errorText, sleep } from "@coterie/node-kit";
import { isClient } from "../../core/addresses.ts";
import { nodesPrefix } from "../../core/keys.ts";
import { decodeMember, encodeMember, type Member } from "../../core/placement.ts";
import { shares } from "../../core/storage/reserve-shares.ts";
import type { Parts } from "../parts.ts";

/** How long a doubted node has to write its entry again. */
const objectionMs = 400;

/** Checks each listed node that the transport reports as unreachable, until the signal is aborted. */
export function checkCrashes(
  parts: Parts,
  listed: (id: string) => Member | undefined,
  signal: AbortSignal,
): void {
  const checking = new Set<string>();
  const stop = parts.host.transport.onUnreachable?.((id) => {
    if (checking.has(id) || isClient(id) || !listed(id)) return;
    checking.add(id);
    check(parts, id, signal)
      .catch((error: unknown) => {
        const text = `The objects of the unreachable node ${id} may not move before its lease ends: ${errorText(error)}`;
        if (!signal.aborted) parts.warn("crash check", text);
      })
      .finally(() => checking.delete(id));
  });
  if (stop) signal.addEventListener("abort", stop, { once: true });
}

async function check(parts: Parts, id: string, signal: AbortSignal): Promise<void> {
  const { store, host, options } = parts;
  const key = nodesPrefix(options.prefix) + id;
  const entry = await store.get(key, { signal });
  const member = entry && decodeMember(id, entry.value);
  if (!entry || !member) return;
  let { revision } = entry;
  if (!member.isDoubted) {
    const put = { put: key, value: encodeMember({ ...member, isDoubted: true }), lease: { id: entry.lease } };
    const txn = { if: [[key, "revision", "=", revision] as const], do: [put] };
    const marked = await asRunningWork(() => store.txn(txn, { signal }), shares.whole);
    if (!marked.succeeded) return;
    revision = marked.revision;
  }
  await sleep(host.clock, objectionMs, signal);
  await store.txn({ if: [[key, "revision", "=", revision]], do: [{ delete: key }] }, { signal });
}
