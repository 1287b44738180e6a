import { carrierPair, Link } from "@coterie/service-kit/internal/remote";
import { openClient } from "../../src/client/connect.ts";
import { hashOf } from "../../src/tokens/tokens.ts";
import { Nodes } from "./nodes.ts";

export const denied = { code: "COTERIE_ACCESS_DENIED" };

/** Connects to a simulated node as a WebSocket does. */
export const dialerOf = (node) => async (_, token) => {
  const access = await node.gateway.admit(hashOf(token));
  const [near, far] = carrierPair(node.host.clock, () => 1);
  const onEnd = node.gateway.acceptRemote(far, access, "");
  const close = far.close.bind(far);
  far.close = () => {
    onEnd();
    close();
  };
  return near;
};

export const loggerInto = (lines: string[]) => {
  const note = (_, text) => void lines.push(text);
  return { debug() {}, info() {}, warn: note, error: note };
};

/** Runs a scene on one simulated node. `client` takes the scopes of its token. */
export async function withClients(scene) {
  const nodes = new Nodes("token clients", ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  await nodes.ask("a", async (node) => {
    const { clock, random } = node.host;
    const links: Link[] = [];
    const warnings: string[] = [];
    const linkOf = (options) => {
      links.push(new Link({ clock, random: random.fork(`link ${links.length}`), ...options }));
      return links.at(-1);
    };
    let count = 0;
    const create = async (scopes, ttlMs?) =>
      (await node.tokens.create({ name: `t${++count}`, scopes, ttlMs })).token;
    const logger = loggerInto(warnings);
    const client = async (...scopes) => {
      const token = await create(scopes);
      return openClient(linkOf({ dial: (signal) => dialerOf(node)(signal, token) }), { logger });
    };
    try {
      await scene({ node, client, create, linkOf, logger, warnings, nodeWarnings: nodes.warnings });
    } finally {
      for (const link of links) link[Symbol.dispose]();
    }
  });
}
