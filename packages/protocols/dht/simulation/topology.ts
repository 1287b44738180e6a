import type { Random } from "@coterie/host";

/** Shortest paths from one point: the distance of each other point, the point before it, and the link to it. */
interface Paths {
  readonly delays: Int32Array;
  readonly via: Int32Array;
  readonly links: Int32Array;
}

/** Routers and hosts with links between them. Delays are whole milliseconds. */
export class Topology {
  readonly #neighbours: { readonly to: number; readonly delay: number; readonly link: number }[][] = [];
  readonly #paths = new Map<number, Paths>();

  /** Returns the number of the new point. */
  add(): number {
    this.#neighbours.push([]);
    return this.#neighbours.length - 1;
  }

  readonly links: (readonly [one: number, other: number])[] = [];

  connect(one: number, other: number, delay: number): void {
    this.links.push([one, other]);
    const link = this.links.length - 1;
    this.#neighbours[one]!.push({ to: other, delay, link });
    this.#neighbours[other]!.push({ to: one, delay, link });
  }

  delay(from: number, to: number): number {
    return this.#from(from).delays[to]!;
  }

  /** The links of the shortest path. */
  *path(from: number, to: number): Generator<number> {
    const { via, links } = this.#from(from);
    for (let at = to; at !== from; at = via[at]!) yield links[at]!;
  }

  /** Dijkstra's algorithm with a bucket per delay. */
  #from(from: number): Paths {
    const known = this.#paths.get(from);
    if (known) return known;
    const count = this.#neighbours.length;
    const paths: Paths = {
      delays: new Int32Array(count).fill(-1),
      via: new Int32Array(count),
      links: new Int32Array(count),
    };
    const buckets: (readonly [point: number, via: number, link: number])[][] = [[[from, from, -1]]];
    const best = new Float64Array(count).fill(Number.POSITIVE_INFINITY);
    for (let delay = 0; delay < buckets.length; delay++)
      for (const [point, via, link] of buckets[delay] ?? []) {
        if (paths.delays[point] !== -1) continue;
        paths.delays[point] = delay;
        paths.via[point] = via;
        paths.links[point] = link;
        for (const next of this.#neighbours[point]!) {
          const bucket = delay + next.delay;
          if (bucket >= best[next.to]!) continue;
          best[next.to] = bucket;
          buckets[bucket] ??= [];
          buckets[bucket].push([next.to, point, next.link]);
        }
      }
    this.#paths.set(from, paths);
    return paths;
  }
}

/** A connected domain: each router is linked to a random earlier one, then half as many random links are added. */
function domain(
  topology: Topology,
  size: number,
  delay: number,
  random: Random,
  points?: readonly number[],
): number[] {
  const routers = points ? [...points] : Array.from({ length: size }, () => topology.add());
  for (let i = 1; i < size; i++) topology.connect(routers[i]!, routers[random.between(0, i - 1)]!, delay);
  for (let i = 0; i < Math.floor(size / 2); i++) {
    const [one, other] = [random.between(0, size - 1), random.between(0, size - 1)];
    if (one !== other) topology.connect(routers[one]!, routers[other]!, delay);
  }
  return routers;
}

/**
 * A transit-stub network like GT-ITM's, with hosts on random stub routers: 10 transit domains of 5 routers, each router with 10
 * stub domains of 10. Returns the hosts.
 */
export function transitStub(topology: Topology, hosts: number, random: Random): number[] {
  const transit = Array.from({ length: 10 }, () => domain(topology, 5, 20, random));
  domain(
    topology,
    10,
    50,
    random,
    transit.map((routers) => routers[random.between(0, 4)]!),
  );
  const stubs = transit.flat().flatMap((router) =>
    Array.from({ length: 10 }, () => {
      const routers = domain(topology, 10, 2, random);
      topology.connect(router, routers[random.between(0, 9)]!, 10);
      return routers;
    }),
  );
  const routers = stubs.flat();
  return Array.from({ length: hosts }, () => {
    const host = topology.add();
    topology.connect(host, routers[random.between(0, routers.length - 1)]!, 1);
    return host;
  });
}

export interface Place {
  readonly point: number;
  readonly x: number;
  readonly y: number;
}

/**
 * Waxman's network: routers at random places on a square. Short links are more likely, and the delay depends on the length. Each
 * router is also linked to the nearest earlier one, so that all are connected.
 */
export function waxman(topology: Topology, routers: number, random: Random): readonly Place[] {
  const places: Place[] = [];
  const far = (one: Place, other: Place): number => Math.hypot(one.x - other.x, one.y - other.y);
  for (let i = 0; i < routers; i++) {
    const place = { point: topology.add(), x: random.float(), y: random.float() };
    const [nearest, ...others] = places.toSorted((one, other) => far(one, place) - far(other, place));
    const linked = others.filter((other) => random.float() < 0.4 * Math.exp(-far(other, place) / 0.2));
    for (const other of nearest ? [nearest, ...linked] : [])
      topology.connect(place.point, other.point, 1 + Math.round(50 * far(place, other)));
    places.push(place);
  }
  return places;
}

/**
 * Watts and Strogatz's small world: routers on a ring, each linked to some of the nearest. Each link is rewired with some
 * probability, and a few such links make all paths short. Returns the routers.
 */
export function smallWorld(
  topology: Topology,
  routers: number,
  nearest: number,
  probability: number,
  random: Random,
): readonly number[] {
  const points = Array.from({ length: routers }, () => topology.add());
  const linked = new Set<string>();
  const nameOf = (one: number, other: number): string => `${Math.min(one, other)}-${Math.max(one, other)}`;
  for (let step = 1; step <= nearest / 2; step++)
    for (let i = 0; i < routers; i++) linked.add(nameOf(i, (i + step) % routers));
  for (const link of [...linked]) {
    const from = Number(link.split("-")[0]);
    if (random.float() >= probability) continue;
    const to = random.between(0, routers - 1);
    if (to === from || linked.has(nameOf(from, to))) continue;
    linked.delete(link);
    linked.add(nameOf(from, to));
  }
  for (const link of linked) {
    const [one, other] = link.split("-").map(Number) as [number, number];
    topology.connect(points[one]!, points[other]!, 1);
  }
  return points;
}
