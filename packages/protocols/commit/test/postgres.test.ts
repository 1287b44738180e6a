// Runs these tests one after another, because they share two servers.
import test from "ava";
import "./participants/postgres/postgres-connections.cases.ts";
import "./participants/postgres/postgres-contract.cases.ts";
import "./participants/postgres/postgres-failover.cases.ts";
import "./participants/postgres/postgres-guide.cases.ts";
import "./participants/postgres/postgres-isolation.cases.ts";
import "./participants/postgres/postgres-killed.cases.ts";
import "./participants/postgres/postgres-readme.cases.ts";
import "./participants/postgres/postgres-vote.cases.ts";
import { stopSharedServers } from "@coterie/test-support/postgres-server";

test.after.always(stopSharedServers);
