import type { NodeId, Random } from "@coterie/host";
import { RumorCore, type RumorCoreOptions, type RumorMessage } from "../src/core/dissemination/rumor-core.ts";
import { names, Rounds } from "./rounds.ts";

/** Cores that spread one rumor from the first node. */
export interface OneRumor {
  readonly rounds: Rounds<RumorMessage<string>, RumorCore<string>>;
  /** Number of nodes that have not received it. */
  ignorant(): number;
}

const rumor = "news";

export function oneRumor(
  nodes: number,
  random: Random,
  how: Pick<RumorCoreOptions<string>, "feedback" | "loss" | "k" | "fanout" | "periodMs"> & {
    readonly waves: boolean;
  },
): OneRumor {
  const ids = names(nodes);
  const core = (id: NodeId): RumorCore<string> =>
    new RumorCore<string>({
      ...how,
      id,
      peers: ids,
      random,
      idOf: (item) => item,
      bytesOf: (item) => item.length,
      messageBytesMax: 1_024,
      rumorsMax: 16,
      rememberMax: 16,
      contactsMax: 64 * how.k,
    });
  const cores = new Map(ids.map((id) => [id, core(id)]));
  cores.get("n0")!.tell(rumor, 0);
  return {
    rounds: new Rounds(cores, random, how.waves),
    ignorant: () => [...cores.values()].reduce((sum, node) => sum + (node.remembers(rumor) ? 0 : 1), 0),
  };
}
