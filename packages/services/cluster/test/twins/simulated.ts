import { World } from "@coterie/simulation";

/** Runs a contract in virtual time. It gets the hosts `n1` and `n2`. */
export async function simulated(contract) {
  const world = new World({ seed: 1, nodes: 2, start: (host) => host });
  await world.call("n2", () => {});
  await world.call("n1", (host) => contract(host, world.node("n2")));
}
