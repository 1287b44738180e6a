import { bootstrap, Checks, openLog } from "@coterie/log-engine";
import type { Closable, Host } from "@coterie/node-kit";
import { type ByteCodec, decodeCommand } from "@coterie/state-machine";
import { isThenable } from "@coterie/state-machine/internal";
import { BftCore } from "../core/bft-core.ts";
import type { Signatures } from "../core/signatures.ts";
import * as errors from "../errors.ts";
import { Message, type Validator } from "../gen/bft.ts";
import {
  areValidators,
  type BftOptions,
  type BftValidator,
  chooseBftOptions,
  validatorsMax,
  withPowers,
} from "../options.ts";
import type { Bft } from "./bft.ts";
import { BftNode } from "./bft-node.ts";
import { Ed25519Signatures, sha256 } from "./keys.ts";

const protocol = { name: "bft", errors };

/** Interval at which members exchange their status while a block is being decided. */
const askMs = 100;
/** Maximum size of a member's stored state without the locked block: a fixed part, and a part for each validator. */
const ownBytes = 8_192;
const validatorBytes = 512;

/**
 * Starts this host's member of a group: reads its folder, restores the state machine and joins the group. Throws `OptionError`,
 * `GroupStateError`, and disk errors.
 */
export async function createBft<Command, Result, Query = never, Answer = never>(
  host: Host,
  options: BftOptions<Command, Result, Query, Answer>,
): Promise<Bft<Command, Result, Query, Answer> & Closable> {
  new Checks(errors).host("createBft", host);
  return openBft(host, options, new Ed25519Signatures(options.privateKey));
}

/** Returns a chain's name, derived from its group and initial validators. Votes and orders are valid only on this chain. */
export function chainOf(
  group: string,
  validators: readonly BftValidator[],
  signatures: Pick<Signatures, "hash"> = { hash: sha256 },
): string {
  const names = withPowers(validators).map(({ id, publicKey, power }) => `${id} ${publicKey} ${power}`);
  return `${group}.${signatures.hash(Buffer.from(names.sort().join()))}`;
}

/** Like `createBft`, with the given signatures. Real signatures would be too slow for simulating thousands of groups. */
export async function openBft<Command, Result, Query, Answer>(
  host: Host,
  options: BftOptions<Command, Result, Query, Answer>,
  signatures: Signatures & { readonly publicKey: string },
): Promise<BftNode<Command, Result, Query, Answer>> {
  const chosen = chooseBftOptions(options as BftOptions<never, never, never, never>);
  const { group, stateMachine, elect } = options;
  const validators = withPowers(options.validators);
  const me = validators.find(({ id }) => id === host.id);
  if (me && me.publicKey !== signatures.publicKey)
    throw new errors.OptionError(`privateKey does not belong to the publicKey of ${host.id} in validators.`);
  const chain = chainOf(group, options.validators, signatures);
  const countMax = elect === undefined ? validators.length : validatorsMax;
  const recordBytes = chosen.blockBytesMax + ownBytes + countMax * validatorBytes;
  const parts = {
    protocol,
    // The journal must store a block in one record. The core limits the size of commands.
    options: { ...options, commandBytesMax: recordBytes },
    messages: Message,
    bootstrap: bootstrap(host.id, { group, voters: validators.map(({ id }) => id) }),
  };
  return openLog(host, parts, (opened) => {
    const core = new BftCore(
      {
        ...chosen,
        id: host.id,
        chain,
        incarnation: opened.epoch,
        ids: Math.floor(host.random.float() * 2 ** 52),
        validators,
        elect: elect === undefined ? undefined : () => elected(opened.replica.query(elect)),
        accepts: (data) => data.length <= chosen.commandBytesMax && isCommand(data, stateMachine.commands),
        askMs,
      },
      signatures,
      opened.durable.recovered,
      host.clock.now(),
    );
    return new BftNode(opened, core);
  });
}

/** Throws `OptionError` for an invalid list. The error stops this member, which could not follow the other members. */
function elected(answer: unknown): Validator[] {
  if (isThenable(answer))
    throw new errors.OptionError(
      "The query `elect` has returned a promise. Answer this query synchronously.",
    );
  if (Array.isArray(answer) && answer.length === 0) return [];
  if (!areValidators(answer))
    throw new errors.OptionError("The query `elect` has returned an invalid list of validators.");
  return withPowers(answer);
}

/** Whether the state machine can decode a command. Invalid commands from Byzantine members must not reach it. */
function isCommand(data: Uint8Array, commands: Pick<ByteCodec<unknown>, "decode">): boolean {
  try {
    const logged = decodeCommand(data);
    if ("command" in logged) commands.decode(logged.command);
    return true;
  } catch {
    return false;
  }
}
