import assert from "node:assert/strict";
import { mock } from "node:test";

mock.timers.enable();
const { testCluster } = await import("@coterie/cluster/testing");
const cluster = await testCluster().catch((error) => assert.match(error.message, /Import it first/));
await cluster?.advance(60_000);
await cluster?.close();
