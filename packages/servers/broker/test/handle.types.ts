// Fakes that were written against earlier releases must still compile.
import type { Broker, BrokerHandle, BrokerNode, createBroker } from "../src/index.ts";

type Same<A, B> = [A, B] extends [B, A] ? true : false;
type Released = "address" | "queues" | "messages" | "purge" | "move" | "metrics" | typeof Symbol.asyncDispose;

// If one of these fails, move the new member into `BrokerHandle`.
true satisfies Same<keyof Broker, Released>;
true satisfies Same<keyof BrokerNode, Released | "admin" | "mqttAddress">;

true satisfies Same<Awaited<ReturnType<typeof createBroker>>, BrokerHandle>;
export const annotated = (handle: BrokerHandle): [Broker, BrokerNode] => [handle, handle];
