import test from "ava";
import { SimulatedBucket } from "../../simulation/deployed/bucket.ts";
import { checkBucket } from "../support/bucket-contract.ts";
import { simulated } from "./simulated.ts";

test.serial("the simulated bucket keeps the contract of folders and S3", (t) =>
  simulated((host) => checkBucket(t, new SimulatedBucket().at(host), 20)),
);
