import test from "ava";
import { type Host, type Transport, withHost, withTransport } from "../src/index.ts";

/** A host whose methods need the right `this`, like those of real hosts. */
class TestHost {
  readonly id = "a";
  readonly warnings: string[] = [];
  readonly #epoch = 7;
  get epoch(): number {
    return this.#epoch;
  }
  warn(text: string): void {
    this.warnings.push(`${text} in epoch ${this.#epoch}`);
  }
}

test("a wrapped host passes on all members that it does not replace, optional ones included", (t) => {
  const host = new TestHost();
  const wrapped = withHost(host as unknown as Host, { id: "b" });
  t.is(wrapped.id, "b");
  t.is(wrapped.epoch, 7);
  wrapped.warn?.("careful");
  t.deepEqual(host.warnings, ["careful in epoch 7"]);
  t.is(wrapped.settle, undefined);
  t.true("warn" in wrapped);
  t.false("settle" in wrapped);
});

test("the changes may be an instance of a class with getters and methods", (t) => {
  class Changes implements Partial<Host> {
    #starts = 1;
    get epoch(): number {
      return this.#starts++;
    }
    reach(): void {
      this.#starts = 10;
    }
  }
  const wrapped = withHost(new TestHost() as unknown as Host, new Changes());
  t.deepEqual([wrapped.epoch, wrapped.epoch], [1, 2]);
  wrapped.reach("here");
  t.is(wrapped.epoch, 10);
});

test("members of a frozen host can be replaced, and assignments reach the owner of the member", (t) => {
  const frozen = Object.freeze({ id: "a" }) as Host;
  t.is(withHost(frozen, { id: "b" }).id, "b");
  const transport = { id: "a", suggest: undefined } as unknown as Transport;
  const wrapped = withTransport(transport, {});
  wrapped.suggest = () => {};
  t.is(typeof transport.suggest, "function");
});
