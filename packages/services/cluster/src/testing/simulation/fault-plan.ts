import { type Random, seededRandom } from "@coterie/node-kit";

/** A place in the application at which a fault may begin, such as the end of a handler. */
export interface Place {
  /** The order of this type is the order in which the runs aim at places. */
  readonly type: "end" | "answer" | "write" | "start" | "test";
  readonly name: string;
}

/** A run has passed a place. */
export interface Visit extends Place {
  readonly atMs: number;
}

/** A crash, or a partition that cuts off one node. */
export interface Fault {
  readonly kind: "crash" | "partition";
  readonly place: Place;
  /** How many visits of the place pass without the fault. */
  readonly skips: number;
  /** The time from the visit to the fault. With 0, a node crashes before its code goes on. */
  readonly delayMs: number;
  /** Default: the node that visits the place. */
  readonly node?: string | undefined;
  readonly durationMs: number;
}

export const keyOf = ({ type, name }: Place): string => `${type} ${name}`;

/** Longer than the default leases, so other nodes take over. */
const longMs = 15_000;
const shortMs = 1_000;

/** The places at which a crash lets other nodes repeat an effect. */
export function criticalPlaces(visits: readonly Visit[]): Place[] {
  const places = [...new Map(visits.map((visit) => [keyOf(visit), visit])).values()];
  return ["end", "answer", "write"].flatMap((type) => places.filter((place) => place.type === type));
}

/**
 * The faults of a seed, drawn from the visits of the run without faults. The first seeds crash a node at one critical place each.
 * Later seeds have up to three faults, which is too few to use up the attempts of a job.
 */
export function drawFaults(seed: number, visits: readonly Visit[], nodeIds: readonly string[]): Fault[] {
  const place = criticalPlaces(visits)[seed - 1];
  const isAlone = nodeIds.length === 1;
  if (place) return [{ kind: "crash", place, skips: 0, delayMs: 0, durationMs: isAlone ? shortMs : longMs }];
  if (visits.length === 0) return [];
  const random = seededRandom(`faults/${seed}`);
  return Array.from({ length: random.between(1, 3) }, (_, i) =>
    drawFault(random, visits, nodeIds, isAlone || (i === 0 ? seed % 2 === 0 : random.float() < 0.5)),
  );
}

function drawFault(
  random: Random,
  visits: readonly Visit[],
  nodeIds: readonly string[],
  isCrash: boolean,
): Fault {
  const index = random.between(0, visits.length - 1);
  const place = visits[index]!;
  const skips = visits.slice(0, index).filter((visit) => keyOf(visit) === keyOf(place)).length;
  const isExact = place.type !== "test" && random.float() < 0.5;
  const spanMs = (visits[index + 1]?.atMs ?? place.atMs + 10) - place.atMs;
  const isElsewhere = place.type === "test" || (!isExact && random.float() < 0.3);
  return {
    kind: isCrash ? "crash" : "partition",
    place,
    skips,
    delayMs: isExact ? 0 : random.float() * spanMs,
    node: isElsewhere ? nodeIds[random.between(0, nodeIds.length - 1)] : undefined,
    durationMs: random.float() < (isCrash ? 0.5 : 0.8) ? longMs : shortMs,
  };
}
