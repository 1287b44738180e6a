// What a call may cost in a healthy cluster, whatever has happened before.
import { pick } from "@coterie/simulation";
import type { CallError } from "../clients.ts";
import type { ShardNode } from "../cluster.ts";
import type { Run } from "../run.ts";

/** A message or a sync takes about a millisecond. So this allows a few round trips, but no timer and no repeat. */
const callMsMax = 50;

/** Each kind of call is made twice, because the first may have to find a leader or open a session. */
export async function checkCosts({ cluster, clients, operator, random }: Run): Promise<void> {
  const { stage } = cluster;
  const [id, account] = [pick(random, cluster.ids), clients.drawAccount()];
  const credit = (count: number) => (node: Required<ShardNode>) => {
    const legs = Array.from({ length: count }, (_, at) => ({ account: account + at, amount: 1 }));
    return clients.send(node, node.bank, clients.order(legs, clients.newKey()), 5_000);
  };
  const calls: Record<string, (node: Required<ShardNode>) => Promise<CallError | undefined>> = {
    read: (node) => clients.read(node, node.bank, { account }, 5_000),
    change: credit(1),
    ...(cluster.settings.transfers === true && { transfer: credit(2) }),
  };
  for (const [kind, call] of Object.entries(calls)) {
    await operator.ask(id, call);
    const beganMs = stage.world.now;
    const why = await operator.ask(id, (node) => call(node).then((error) => error && Promise.reject(error)));
    const tookMs = Math.round(stage.world.now - beganMs);
    if (why || tookMs > callMsMax)
      stage.violate("cost", `a ${kind} on ${id} takes ${tookMs} ms. ${why ?? ""}`);
  }
}
