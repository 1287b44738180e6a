import type { PlantedBug } from "@coterie/simulation";

const machine = "foundation/state-machine/src/service";
const client = "foundation/log-engine/src/service";
const stack = "protocols/stack/src";
const commit = "protocols/commit/src/participants/shards";
const replication = "foundation/replication/src";

function bug(name: string, what: string, file: string, find: string, replace: string): PlantedBug {
  const source = new URL(`../../../${file}`, import.meta.url);
  return { name, what, file: source, find, replace, withinSeeds: 100, suite: "shards" };
}

/** Bugs in services, their shards and their transactions. */
export const shardBugs: readonly PlantedBug[] = [
  bug(
    "retry-without-session",
    "sends a command again without its session",
    `${client}/shard-client.ts`,
    "once: options.once,",
    "",
  ),
  bug(
    "doubt-forgotten",
    "says that a call has had no effect, although an attempt may have arrived",
    `${client}/route.ts`,
    "request.kind === Kind.COMMAND && doubts > 0",
    "false",
  ),
  bug(
    "read-from-any-replica",
    "answers a read from a replica that may be behind",
    `${client}/replicas.ts`,
    "log.read(body.decode(request.body), { timeoutMs })",
    'log.read(body.decode(request.body), { consistency: "stale" })',
  ),
  bug(
    "refusal-not-stored",
    "does not store a refusal with its key",
    `${machine}/service-machine.ts`,
    'return this.#store(key, { is: "refused", reason });',
    'return { is: "refused", reason };',
  ),
  bug(
    "key-dropped-early",
    "drops the oldest key to make room for a new one",
    `${machine}/keys.ts`,
    'return stored.size + held.length >= keysMax ? { is: "full" } : undefined;',
    "if (stored.size >= keysMax) stored.delete(stored.keys().next().value);",
  ),
  bug(
    "limits-of-the-member",
    "applies each command with the member's own limits",
    `${client}/replicas.ts`,
    "const log = await open(serviceMachine(this.#definition, () => endAll(polls)));",
    `const machine = serviceMachine(this.#definition, () => endAll(polls));
    const { apply } = machine.definition;
    machine.definition.apply = (state, command, at) => apply(state, { ...command, limits: this.#limits }, at);
    const log = await open(machine);`,
  ),
  bug(
    "prepared-key-not-held",
    "lets another attempt use the key of a prepared transaction",
    `${machine}/keys.ts`,
    "if (holder) return",
    "if (false) return",
  ),
  bug(
    "check-misses-prepared",
    "runs check without the prepared commands",
    `${machine}/service-machine.ts`,
    "check(this.#state.state, command, prepared, this.#at)",
    "check(this.#state.state, command, [], this.#at)",
  ),
  bug(
    "prepared-never-adopted",
    "leaves a prepared transaction to its own node",
    `${commit}/shard-participant.ts`,
    "const adoptAfterMs = 1_000;",
    "const adoptAfterMs = Infinity;",
  ),
  bug(
    "repeat-resolves-early",
    "lets a repeated transaction resolve while a shard still holds the first attempt",
    `${commit}/commit-all.ts`,
    '{ op: "holds", ...transaction }',
    '{ op: "holds", id: transaction.id }',
  ),
  bug(
    "full-page-skips-an-event",
    "leaves out the event that fills a page of the feed",
    `${machine}/feed.ts`,
    "events.push([positionAt(feed, offset)!, encoded]);",
    "if (bytes + encoded.length < pageBytes || bytes === 0) events.push([positionAt(feed, offset)!, encoded]);\nelse events[events.length - 1]![0] = positionAt(feed, offset)!;",
  ),
  bug(
    "fingerprint-of-the-beginning",
    "takes the fingerprint of only the first 64 KiB of a command",
    `${machine}/fingerprint.ts`,
    "textHash(textOf(value, new Set()))",
    "textHash(textOf(value, new Set()).slice(0, 65_536))",
  ),
  bug(
    "long-key-is-cut",
    "drops the last character of the longest key",
    `${client}/group-client.ts`,
    "key: [key, fingerprintOf(command)]",
    "key: [key.slice(0, 1_023), fingerprintOf(command)]",
  ),
  bug(
    "check-sees-few-prepared",
    "gives check only the first 64 prepared commands",
    `${machine}/service-machine.ts`,
    "this.#check(commandsIn(command), others)",
    "this.#check(commandsIn(command), others.slice(0, 64))",
  ),
  bug(
    "position-by-number",
    "judges a position in the feed by its number alone",
    `${machine}/feed.ts`,
    "found?.[1] !== term || found[2] !== index",
    "found === undefined",
  ),
  bug(
    "poll-of-a-replica-behind",
    "lets a replica that is behind call a position lost",
    `${client}/replicas.ts`,
    "await log.read(query, { timeoutMs })",
    'await log.read(query, { consistency: "stale" })',
  ),
  bug(
    "deleted-before-removal",
    "deletes a replica as soon as the plan leaves it out",
    `${stack}/shards/local-replicas.ts`,
    "(report && !showsRemoval(report, log))",
    "false",
  ),
  bug(
    "deleted-replica-founds",
    "lets a deleted replica found its shard again",
    `${stack}/shards/local-replicas.ts`,
    "if (this.#isFirstVoter(shard)) await noteLeftShard(host, name);",
    "",
  ),
  bug(
    "join-without-votes",
    "lets an emptied folder join before it has its votes in the shards",
    `${stack}/parts.ts`,
    "part.onJoin.unshift((_, wait) => set.join(wait));",
    "",
  ),
  bug(
    "other-count-accepted",
    "opens shards with another count than they have begun with",
    `${stack}/parts.ts`,
    "this.#checkCount(name, options.count);",
    "",
  ),
  bug(
    "tokens-fall-after-restore",
    "skips no terms when all nodes return to a backup",
    `${replication}/core/folders/adoption.ts`,
    "random.between(2 ** 14, 2 ** 15)",
    "1",
  ),
  bug(
    "silent-member-shown-as-voter",
    "shows a silent member as its leader has last heard it",
    `${stack}/status/status.ts`,
    'if (own === undefined) return { id, state: "unknown" };',
    'if (own === undefined) return { id, state: seen?.answers ? "voter" : "unknown" };',
  ),
];
