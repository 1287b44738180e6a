// Runs these tests one after another, because they share two servers.
import test from "ava";
import "./postgres-connections.cases.ts";
import "./postgres-contract.cases.ts";
import "./postgres-failover.cases.ts";
import "./postgres-killed.cases.ts";
import "./postgres-readme.cases.ts";
import { stopSharedServers } from "@coterie/test-support/postgres-server";

test.after.always(stopSharedServers);
