import type { PlantedBug } from "@coterie/simulation";

function bug(
  name: string,
  what: string,
  file: string,
  change: { readonly find: string; readonly replace: string },
  withinSeeds: number,
  suite: "queue" | "queue-steady" | "queue-clusters" | "queue-clients" = "queue",
): PlantedBug {
  return {
    name,
    what,
    file: new URL(`../src/${file}`, import.meta.url),
    ...change,
    withinSeeds,
    suite,
  };
}

/** Typical bugs of queues. Each must be found within the given number of seeds. */
export const planted: readonly PlantedBug[] = [
  bug(
    "acknowledged-too-soon",
    "Confirms an acknowledgement before the group has applied it.",
    "node/delivery/ack-batcher.ts",
    {
      find: "    return settled;\n",
      replace: "    this.#callers.answer(number, undefined);\n    return settled;\n",
    },
    20,
    "queue-steady",
  ),
  bug(
    "lost-with-its-consumer",
    "The messages of a lost process are lost with it.",
    "core/sessions/leases.ts",
    {
      find: 'if (isLost) lose(state, state.history.endAttempt(message, "lost"), session);',
      replace: "if (isLost) state.change(message, undefined);",
    },
    5,
  ),
  bug(
    "told-again",
    "Restoring an older copy of the state repeats its deliveries.",
    "core/machine.ts",
    { find: "if (message.turn <= this.#reported) continue;", replace: "" },
    60,
    "queue-steady",
  ),
  bug(
    "put-again",
    "A put whose answer was lost makes a second message.",
    "core/puts/puts.ts",
    { find: "if (id !== undefined) queue.remember(", replace: "if (false) queue.remember(" },
    20,
  ),
  bug(
    "dead-letters-dropped",
    "A message is removed from its queue, and then is not there to be copied to the dead letters.",
    "core/state.ts",
    {
      find: "this.add(message, {\n      ...message,\n      ...fresh,",
      replace: "this.change(message, undefined), void ({ ...message, ...fresh,",
    },
    5,
  ),
  bug(
    "keys-overtake",
    "The next message of a key comes while an earlier one is under way.",
    "core/state.ts",
    { find: "!isAside && queue.isBusy(here.key);", replace: "false;" },
    5,
  ),
  bug(
    "acknowledgement-forgotten",
    "A lost acknowledgement is not repeated: the message is neither processed nor redelivered.",
    "node/delivery/ack-batcher.ts",
    { find: "this.#waiting.push(...batch);", replace: "void 0;" },
    60,
  ),
  bug(
    "cursor-ignored",
    "After a failover, the next gateway repeats the deliveries that the client has got.",
    "remote/gateway/feeds.ts",
    { find: "all.filter(({ turn }) => turn > after)", replace: "all.slice()" },
    10,
    "queue-clients",
  ),
  bug(
    "missed-between-gateways",
    "Messages that are delivered while a client has no gateway stay with its session for ever.",
    "remote/gateway/feeds.ts",
    { find: "all.filter(({ turn }) => turn > after)", replace: "all.slice(0, 0)" },
    10,
    "queue-clients",
  ),
  bug(
    "gone-before-it-arrives",
    "A message leaves its cluster before the next one has it.",
    "node/forwarding/forwarder.ts",
    {
      find: "    const upTo = await this.#clusters.forward(",
      replace:
        '    await this.#log.propose({ type: "forwarded", queue: name, upTo: messages.at(-1)!.number });\n    const upTo = await this.#clusters.forward(',
    },
    20,
    "queue-clusters",
  ),
  bug(
    "passed-on-again",
    "A repeated message from another cluster is taken for a new one.",
    "core/puts/forwarding.ts",
    { find: "if (number <= upTo) continue;", replace: "" },
    20,
    "queue-clusters",
  ),
];
