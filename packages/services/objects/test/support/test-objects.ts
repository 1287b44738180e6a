// The contract tests get their objects here. After `throughClient()`, the objects run in a client.

import { Access } from "@coterie/service-kit/internal/gateway";
import { carrierPair, Link } from "@coterie/service-kit/internal/remote";
import { remoteStore } from "@coterie/store/internal/remote";
import { openGateway } from "../../simulation/places.ts";
import { clientWiring } from "../../src/remote/remote-objects.ts";
import { testObjects as onNode, startTestObjects } from "./memory-objects.ts";

let isClient = false;
/** How many connections were cut, and how many of them with their gateway. */
export const faults = { cuts: 0, kills: 0 };
const framesPerConnection = 40;

export function throughClient(): void {
  isClient = true;
}

export const testObjects: typeof onNode = (definitions, options = {}) =>
  isClient ? startTestObjects(definitions, options, connect) : onNode(definitions, options);

export function connect(node, nodeStore) {
  let gateway = openGateway(node, nodeStore);
  const dial = async () => {
    const [near, far] = carrierPair(node.clock);
    const send = far.send.bind(far);
    let frames = 0;
    // The gateway has run the calls, and the client never gets their results.
    far.send = (frame) => {
      if (++frames < framesPerConnection) return send(frame);
      if (frames > framesPerConnection) return;
      far.close();
      const isKilled = faults.cuts++ % 2 === 0;
      queueMicrotask(() => {
        if (!isKilled) return gateway.dismiss(new Error("cut"), (carrier) => carrier === far);
        faults.kills++;
        gateway[Symbol.dispose]();
        gateway = openGateway(node, nodeStore);
      });
    };
    gateway.accept(far, new Access("test", "all"));
    return near;
  };
  const link = new Link({ clock: node.clock, random: node.random.fork("link"), dial });
  return {
    store: remoteStore(node, link),
    wire: clientWiring(link),
    close() {
      link[Symbol.dispose]();
      gateway[Symbol.dispose]();
    },
  };
}
