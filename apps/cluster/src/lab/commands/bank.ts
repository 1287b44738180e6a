import { writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { drawTimeline, type Step } from "@coterie/commit";
import { seededRandom } from "@coterie/host";
import { ClusterUnreachableError, StoreClient, table } from "@coterie/server/internal";
import { forEachConcurrently } from "../../client/pool.ts";
import { progress } from "../../commands/output.ts";
import { drawTransfers, readTransfers, type Transfer } from "../bank/transfers.ts";
import type { Member } from "../supervisor/member.ts";
import type { Supervisor } from "../supervisor/supervisor.ts";
import { type TrialOptions, trial } from "./trial.ts";

export interface BankOptions extends TrialOptions {
  /** A CSV file of transfers. Default: random transfers. */
  readonly input?: string;
  /** The file to which a diagram of the longest transaction is written. Usually, a node was killed during it. Default: none. */
  readonly timeline?: string;
}

const drawnCount = 300;
/** With more concurrent transfers, each pause for a sum would abort too many. */
const concurrencyMax = 8;
const kills = 3;
const downMs = 1_000;
const auditEveryMs = 500;
const transfersAskedMax = 1_000;

const post = (body: unknown): RequestInit => ({ method: "POST", body: JSON.stringify(body) });

/** The result of a run. */
interface Run {
  readonly acknowledged: ReadonlySet<string>;
  /** The sums of all balances that were read during the transfers. */
  readonly sums: readonly number[];
  /** The transaction steps of the killed nodes, read before the nodes were killed. */
  readonly steps: readonly Step[];
  readonly seconds: number;
}

/** A client that starts with the given node, and continues with the other nodes if that node fails. */
function clientOf(supervisor: Supervisor, first: number): StoreClient {
  return new StoreClient(
    supervisor.members.map(({ url }) => url),
    { first, timeoutMs: 60_000 },
  );
}

function unlessNoAnswer(error: unknown): undefined {
  if (!(error instanceof ClusterUnreachableError)) throw error;
}

async function move(
  supervisor: Supervisor,
  transfers: readonly Transfer[],
  { concurrency, say }: BankOptions,
): Promise<Run> {
  const began = performance.now();
  const acknowledged = new Set<string>();
  const sums: number[] = [];
  const steps: Step[] = [];
  const over = new AbortController();
  let ended = 0;
  /** How many transfers may begin. Otherwise, all could end while the first killed node restarts. */
  let allowed = 0;

  const breakNodes = async (): Promise<void> => {
    for (let i = 1; i <= kills; i++) {
      allowed = ((i + 0.5) * transfers.length) / (kills + 1);
      while (ended < (i * transfers.length) / (kills + 1)) await sleep(10);
      const member = supervisor.members[i % supervisor.members.length]!;
      steps.push(...(await stepsOf(member)));
      await supervisor.kill(member);
      say(`killed ${member.id} after ${ended} transfers`);
      await sleep(downMs);
      await supervisor.startMember(member);
    }
  };
  const audit = async (): Promise<void> => {
    const client = clientOf(supervisor, 0);
    while (!over.signal.aborted) {
      // During many concurrent transfers, computing the sum may time out. The next attempt may succeed.
      const found = await client.ask<{ cents: number }>("/bank/sum", post({}), true).catch(unlessNoAnswer);
      if (found !== undefined) sums.push(found.cents);
      await sleep(auditEveryMs, undefined, { signal: over.signal }).catch(() => {});
    }
  };
  const broken = breakNodes().finally(() => (allowed = transfers.length));
  const audited = audit();
  const clients = supervisor.members.map((_, i) => clientOf(supervisor, i));
  async function* all(): AsyncGenerator<Transfer> {
    for (const [index, transfer] of transfers.entries()) {
      while (index >= allowed) await sleep(10);
      yield transfer;
    }
  }
  const bar = progress("transfers", transfers.length);
  await forEachConcurrently(all(), Math.min(concurrency, concurrencyMax), async (transfer) => {
    await clients[ended % clients.length]!.ask("/bank/transfer", post(transfer), true).then(
      () => void acknowledged.add(transfer.id),
      unlessNoAnswer,
    );
    bar.set(++ended);
  }).finally(() => bar[Symbol.dispose]());
  const seconds = (performance.now() - began) / 1_000;
  over.abort();
  await Promise.all([broken, audited]);
  return { acknowledged, sums, steps, seconds };
}

interface Books {
  /** Acknowledged transfers that are missing at a branch. */
  readonly missing: readonly string[];
  /** Accounts whose balance is not the sum of their transfers. */
  readonly wrong: readonly string[];
  readonly sum: number;
}

/** Compares the balance of every account with the transfers that are booked on it. */
async function readBooks(
  supervisor: Supervisor,
  transfers: readonly Transfer[],
  accounts: readonly string[],
  acknowledged: ReadonlySet<string>,
): Promise<Books> {
  const changes = new Map(accounts.map((account) => [account, new Map<string, number>()]));
  for (const { id, from, to, cents } of transfers) {
    changes.get(from)!.set(id, -cents);
    changes.get(to)!.set(id, cents);
  }
  const client = clientOf(supervisor, 1);
  const missing = new Set<string>();
  const wrong: string[] = [];
  let sum = 0;
  for (const [name, own] of changes) {
    const ids = [...own.keys()];
    let [cents, expected] = [0, 0];
    for (let at = 0; at < ids.length; at += transfersAskedMax) {
      const asked = ids.slice(at, at + transfersAskedMax);
      const body = post({ name, transfers: asked });
      const found = await client.ask<{ cents: number; booked: string[] }>("/bank/account", body, true);
      const booked = new Set(found.booked);
      cents = found.cents;
      for (const id of booked) expected += own.get(id)!;
      for (const id of asked) if (acknowledged.has(id) && !booked.has(id)) missing.add(id);
    }
    if (cents !== expected) wrong.push(name);
    sum += cents;
  }
  return { missing: [...missing], wrong, sum };
}

const stepsOf = ({ url }: Member): Promise<Step[]> => new StoreClient([url]).ask("/bank/steps");

/** Draws a diagram of the longest transaction, among those whose coordinator's steps are known. */
async function draw(supervisor: Supervisor, before: readonly Step[], file: string): Promise<void> {
  const steps = [...before, ...(await Promise.all(supervisor.members.map(stepsOf))).flat()];
  const tookMs = (own: readonly Step[]): number => {
    const times = own.map(({ at }) => at);
    return own.some(({ participant }) => participant === undefined)
      ? Math.max(...times) - Math.min(...times)
      : 0;
  };
  const all = [...Map.groupBy(steps, ({ transaction }) => transaction).values()];
  const [longest = []] = all.sort((a, b) => tookMs(b) - tookMs(a));
  await writeFile(file, drawTimeline(longest));
}

const money = (cents: number): string => (cents / 100).toFixed(2);

/**
 * Transfers money between accounts at three branches while nodes are killed, and checks all accounts afterwards. Every initial
 * balance is 0, so the sum of all balances must always be 0. Resolves with the exit code.
 */
export async function bank(options: BankOptions): Promise<number> {
  const { input, timeline, say } = options;
  const transfers =
    input === undefined ? drawTransfers(drawnCount, seededRandom(1)) : await readTransfers(input);
  const accounts = [...new Set(transfers.flatMap(({ from, to }) => [from, to]))];
  return trial(options, { bank: true, locks: false }, async (supervisor) => {
    say(`${transfers.length} transfers between ${accounts.length} accounts at three branches`);
    const { acknowledged, sums, steps, seconds } = await move(supervisor, transfers, options);
    const { missing, wrong, sum } = await readBooks(supervisor, transfers, accounts, acknowledged);
    if (timeline !== undefined) {
      await draw(supervisor, steps, timeline);
      say(`the transaction that took longest is drawn in ${timeline}`);
    }
    const differing = [...sums, sum].filter((cents) => cents !== 0);
    say(
      table(
        ["acknowledged", "missing", "wrong accounts", "sums taken", "all accounts together", "transfers/s"],
        [
          [
            acknowledged.size,
            missing.length,
            wrong.length,
            sums.length + 1,
            money(differing[0] ?? 0),
            Math.round(acknowledged.size / seconds),
          ],
        ],
      ),
    );
    if (missing.length > 0) say(`missing transfers: ${missing.slice(0, 20).join(", ")}`);
    if (wrong.length > 0) say(`wrong accounts: ${wrong.slice(0, 20).join(", ")}`);
    return (
      [missing, wrong, differing].every(({ length }) => length === 0) &&
      acknowledged.size === transfers.length
    );
  });
}
