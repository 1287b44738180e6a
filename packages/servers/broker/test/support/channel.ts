import { readProperties } from "../../src/amqp/properties.ts";
import { declare, Harness, operation, subscribe } from "./harness.ts";

const at = [1, 1];
export const table = (object = {}) => new Map(Object.entries(object));

/** A client of a state machine. Its calls return the error code, or undefined. After an error, it connects again. */
export class TestChannel {
  /** Deliveries and fetched messages. */
  received = [];

  constructor(harness = new Harness()) {
    this.harness = harness;
    const { output } = harness;
    const send = output.send.bind(output);
    output.send = (connection, channel, name, args, content) => {
      send(connection, channel, name, args, content);
      if (content === undefined) return;
      const { properties, body } = content;
      this.received.push({
        ...args,
        ...readProperties(properties),
        properties,
        text: `${Buffer.from(body)}`,
      });
    };
    harness.enter(1);
  }

  send(...operations) {
    this.lines = this.harness.apply(operations);
    const code = this.lines.join().match(/\.close \{"code":(\d+)/)?.[1];
    if (code === undefined) return undefined;
    this.harness.apply([operation([1, 0], "client.leave", {})]);
    this.harness.enter(1);
    return Number(code);
  }

  call = (name, args, message) => this.send(operation(at, name, args, message));
  declare = (queue, args, flags) =>
    this.call("queue.declare", { ...declare, ...flags, queue, arguments: table(args) });
  exchange = (exchange, type, args) =>
    this.call("exchange.declare", { ...declare, exchange, type, internal: false, arguments: table(args) });
  bind = (queue, exchange, key) =>
    this.call("queue.bind", { queue, exchange, key, nowait: true, arguments: table() });
  prefetch = (count, global = false) => this.call("basic.qos", { size: 0, count, global });
  consume = (queue, args, flags) =>
    this.call("basic.consume", { ...subscribe, tag: "", ...flags, queue, arguments: table(args) });
  ackAll = () => this.call("basic.ack", { tag: 0, multiple: true });
  publishing = (exchange, key, body, properties) =>
    operation(
      at,
      "basic.publish",
      { exchange, key, mandatory: false, immediate: false },
      { body, properties },
    );
  publish = (...args) => this.send(this.publishing(...args));
  put = (queue, ...bodies) => this.send(...bodies.map((body) => this.publishing("", queue, body)));
  queue = (name) => this.harness.machine.state.vhost("/").queues.get(name);
  bodies = (name) =>
    this.queue(name)
      .peek(1e6)
      .map(({ body }) => `${Buffer.from(body)}`);

  /** The texts that have arrived since the last call. */
  texts = () => this.received.splice(0).map(({ text }) => text);

  get(queue) {
    this.call("basic.get", { queue, noAck: true });
    return this.received.pop();
  }

  wait(ms) {
    this.harness.time += ms;
    this.send();
  }
}
