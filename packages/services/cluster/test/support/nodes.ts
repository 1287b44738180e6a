import { createMembership } from "@coterie/gossip";
import { NodeHealth } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import type { ClusterHandle } from "../../src/index.ts";
import { startCluster } from "../../src/node/start-cluster.ts";

export const addressOf = (id) => `sim://${id}`;

/** A world whose nodes start with the settings in `settings`, which a test may change between starts. */
export class Nodes {
  settings = new Map();
  decisions: string[] = [];
  warnings: string[] = [];
  healths = new Map<string, NodeHealth>();
  /** The nodes whose syncs do not return. */
  hanging = new Set<string>();
  world: World<ClusterHandle>;

  constructor(seed, ids, network = {}, machines = {}) {
    this.world = new World({
      seed,
      nodes: ids,
      network,
      machines,
      start: async (host) => {
        host.warn = (text) => this.warnings.push(text);
        host.health = new NodeHealth({ clock: host.clock, warn: host.warn });
        this.healths.set(host.id, host.health);
        const open = host.disk.open.bind(host.disk);
        host.disk.open = async (...args) => {
          const file = await open(...args);
          const sync = file.sync.bind(file);
          file.sync = () => (this.hanging.has(host.id) ? new Promise(() => {}) : sync());
          return file;
        };
        const settings = this.settings.get(host.id);
        settings.prepare?.(host);
        const membership = createMembership(host, {
          seeds: settings.seeds ?? [],
          seedsAtOnce: settings.seedsAtOnce ?? 1,
        });
        const cluster = await startCluster(host, membership, settings);
        cluster.on("decision", ({ group, change, error }) =>
          this.decisions.push(error ? `${group} could not: ${error}` : `${group}: ${change.reason}`),
        );
        return cluster;
      },
    });
    for (const id of ids) this.world.crash(id);
  }

  async start(id: string, settings?: object) {
    if (settings) this.settings.set(id, settings);
    this.world.start(id);
  }

  async up(...ids) {
    return this.world.until(() => ids.every((id) => this.world.node(id)), 60_000);
  }

  /** Does something on a node, and lets time pass until it is done. */
  async ask<Value>(id: string, act: (cluster: ClusterHandle) => Value): Promise<Awaited<Value>> {
    let ending = null;
    this.world.on(id, (node) => {
      Promise.resolve(act(node)).then(
        (value) => (ending = { value }),
        (error) => (ending = { error }),
      );
    });
    await this.world.until(() => ending, 300_000);
    if (!ending) throw new Error("no answer");
    if (ending.error) throw ending.error;
    return ending.value;
  }

  votersOf(id, group = "cluster") {
    return [...this.world.node(id).status().groups[group].voters].sort();
  }
}

export const founders = ["a", "b", "c"];
export const together = { founders, seeds: founders.map(addressOf) };

/** Three nodes that have begun a cluster together, with a stored value. */
export async function began(seed, ids = founders, options = {}) {
  const nodes = new Nodes(seed, ids);
  for (const id of founders) await nodes.start(id, { ...together, ...options });
  demandUp(await nodes.up(...founders));
  await nodes.ask("b", async (cluster) => (await cluster.store()).put("greeting", "hello"));
  return nodes;
}

function demandUp(isUp) {
  if (!isUp) throw new Error("the nodes did not start");
}

export const greeting = async (cluster) => (await (await cluster.store()).get("greeting"))?.value;

/** Takes a lock and keeps it. */
export async function hold(cluster, name) {
  const coordination = await cluster.coordination();
  await new Promise((resolve) => {
    const work = () => new Promise(() => resolve());
    coordination.withLock(name, work).catch(() => {});
  });
}

export const sleep = ({ host: { clock } }, ms) =>
  new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
export const codeOf = (call) =>
  call.then(
    () => "done",
    ({ code }) => code,
  );
