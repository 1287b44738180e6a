// What later releases run next to the accounts. Each addition stores a list of texts.
import type { NodeId } from "@coterie/host";
import type { Part, Shards, ShardsOptions } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import type { Answer, Command, Event, Query, Result } from "./accounts.ts";

export type Logs = Awaited<ReturnType<ShardsOptions<Command, Result, Query, Answer, Event>["log"]>>;

/** A `service` and a `group` have parts of their own. A `participant` is a service that joins the bank's transactions. */
export type Addition = "service" | "group" | "participant";

/** A group has only `propose` and `read`. */
export type Texts = Pick<Shards<string, void, null, readonly string[], never>, "propose" | "read" | "stage">;

/** The protocol's functions, for one process. */
export interface Openers {
  readonly log: () => Promise<Logs>;
  readonly create: (options: {
    readonly group: string;
    readonly voters: readonly NodeId[];
    readonly stateMachine?: unknown;
  }) => Promise<never>;
}

const texts = stateMachine({
  initial: { all: [] as string[] },
  apply: ({ all }, text: string) => void all.push(text),
  query: ({ all }, _: null) => [...all],
});

export function openAddition(name: Addition, part: Part, { log, create }: Openers): Promise<Texts> {
  return name === "group"
    ? part.group(name, (voters) => create({ group: name, voters, stateMachine: texts }))
    : part.shards(name, { stateMachine: texts, log });
}

/** The name of the addition's log, in a stack that has dropped it this often. */
export const logOf = (name: Addition, drops: number): string =>
  name === "group" ? name : `${name}.0${drops > 0 ? `.g${drops}` : ""}`;
