import test from "ava";
import { Events, errorText, ListenerError } from "../../src/index.ts";

test.serial("all listeners are called in order, and an error of one becomes a warning", async (t) => {
  const warnings: Error[] = [];
  const listen = (warning: Error): void => void warnings.push(warning);
  process.on("warning", listen);
  t.teardown(() => process.off("warning", listen));
  const events = new Events<{ joined: string }>();
  const told: string[] = [];
  const fault = new Error("mine");
  events.on("joined", (id) => void told.push(`first ${id}`));
  const stop = events.on("joined", () => {
    throw fault;
  });
  events.on("joined", (id) => void told.push(`last ${id}`));
  events.emit("joined", "b");
  stop();
  t.is(events.count("joined"), 2);
  events.emit("joined", "c");
  t.deepEqual(told, ["first b", "last b", "first c", "last c"]);
  await new Promise((resolve) => setImmediate(resolve));
  t.is(warnings.length, 1);
  t.true(warnings[0] instanceof ListenerError);
  t.is(warnings[0]!.cause, fault);
  t.regex(warnings[0]!.message, /^A listener of "joined" threw: Error: mine/);
});

test.serial("the rejection of an async listener becomes a warning", async (t) => {
  const warned = new Promise<Error>((resolve) => process.once("warning", resolve));
  const events = new Events<{ joined: string }>();
  const fault = new Error("mine");
  events.on("joined", () => Promise.reject(fault));
  events.emit("joined", "b");
  t.like(await warned, { code: "COTERIE_LISTENER", cause: fault });
});

test.serial("a listener may throw anything, even an object that cannot be shown as text", async (t) => {
  const warned = new Promise<Error>((resolve) => process.once("warning", resolve));
  const events = new Events<{ joined: string }>();
  const fault = Object.create(null);
  events.on("joined", () => {
    throw fault;
  });
  t.notThrows(() => events.emit("joined", "b"));
  t.is((await warned).cause, fault);
  t.is(errorText(fault), "an error that cannot be shown as text");
  t.is(errorText(new Error("plain")), "plain");
});

test("an event without listeners has a count of 0, and can be emitted", (t) => {
  const events = new Events<{ joined: string }>();
  t.is(events.count("joined"), 0);
  t.notThrows(() => events.emit("joined", "b"));
});

test("an event reaches neither a listener that is added meanwhile, nor one that is removed", (t) => {
  const events = new Events<{ joined: string }>();
  let calls = 0;
  const listen = (): void => {
    const stop = events.on("joined", () => {
      stop();
      stopOther();
      if (++calls < 5) listen();
    });
  };
  listen();
  const stopOther = events.on("joined", () => t.fail());
  events.emit("joined", "b");
  t.is(calls, 1);
});
