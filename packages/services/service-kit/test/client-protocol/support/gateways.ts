import { seededRandom } from "@coterie/host";
import { ManualClock } from "@coterie/test-support";
import { Access, Gateway } from "../../../src/client-protocol/gateway/index.ts";
import { carrierPair, Link } from "../../../src/client-protocol/index.ts";

/** Gateways with the service `test`, and clients that connect to them in turn. A frame takes 1 ms. */
export function gatewaysOf(methods, { count = 1, clock = new ManualClock(), ...options } = {}) {
  const warnings = [];
  const gateways = Array.from({ length: count }, (_, i) => {
    const host = {
      id: `g${i}`,
      clock,
      founderMarks: () => ["a/secret"],
      measure: () => () => {},
      warn: (text) => warnings.push(text),
    };
    const open = async (gateway) => (typeof methods === "function" ? methods(gateway, i) : methods);
    return new Gateway(host, { services: { test: open }, ...options });
  });
  let clients = 0;

  /** `loses` says which frames never arrive: `calls`, `answers`, or none. */
  function connect(i = 0, access = new Access("token", "all"), address = "") {
    const [near, far] = carrierPair(clock, () => 1);
    const wire = {
      near,
      far,
      loses: "",
      cut: () => gateways[i].dismiss(new Error("cut"), (one) => one === far),
    };
    for (const [end, what] of [
      [near, "calls"],
      [far, "answers"],
    ]) {
      const send = end.send.bind(end);
      end.send = (frame) => wire.loses === what || send(frame);
    }
    gateways[i].accept(far, access, address);
    return wire;
  }

  function client(options = {}) {
    const state = { wires: [], isDown: false, isAlive: false };
    const dial = async () => {
      if (state.isDown) throw new Error("refused");
      state.wire = connect(state.wires.length % count, options.access);
      state.wires.push(state.wire);
      return state.wire.near;
    };
    const keepAlive = (isNeeded) => (state.isAlive = isNeeded);
    state.link = new Link({ clock, random: seededRandom(clients++), dial, keepAlive, ...options });
    return state;
  }

  /** Lets time pass until a call has ended. */
  async function until(call) {
    let hasEnded = false;
    const end = () => (hasEnded = true);
    call.then(end, end);
    for (let ms = 1; !hasEnded; ms *= 1.5) {
      if (ms > 1e6) throw new Error("The call does not end.");
      await clock.pass(ms);
    }
    return call;
  }
  return {
    clock,
    gateways,
    warnings,
    connect,
    client,
    until,
    failure: (call) =>
      until(
        call.then(
          () => undefined,
          (error) => error,
        ),
      ),
  };
}

export const echo = { run: (argument) => argument };

/** A method that ends only with its signal. */
export const never = (_, { signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve));
