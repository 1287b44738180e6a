// @ts-nocheck
import test from "ava";
import { judgeOrigin } from "../src/pages/origin.ts";

test("an origin is compared with the address that the browser or a proxy reports", (t) => {
  const judge = (headers, origins = []) =>
    judgeOrigin(
      {
        headers: { origin: "https://app.example", host: "backend", connection: "Upgrade", ...headers },
        socket: { localPort: 8080 },
      },
      origins,
    );
  for (const [verdict, headers, origins] of [
    ["allowed", { host: "app.example" }],
    ["allowed", { "sec-fetch-site": "same-origin" }],
    ["allowed", { "x-forwarded-host": "app.example:443, inner" }],
    ["allowed", { forwarded: 'for=10.0.0.1;Host="app.example";proto=https, host=inner' }],
    ["rejected", { "x-forwarded-host": "other.example, app.example" }],
    ["rejected", { forwarded: "host=app.example:8443" }],
    ["rejected", { "sec-fetch-site": "same-site" }],
    ["rejected", { origin: "null" }],
    ["rejected", { host: "app.example:8080" }],
    ["rejected", { host: "app.example:8443", connection: "upgrade" }],
    ["rejected", {}, ["https://other.example"]],
    ["unknown", {}],
    ["unknown", { host: "app.example:8080", connection: "upgrade" }],
  ])
    t.is(judge(headers, origins), verdict, JSON.stringify(headers));
});
