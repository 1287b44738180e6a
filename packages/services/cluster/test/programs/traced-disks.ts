// Runs the steps on real disks. Each line of output marks the end of a step among the system calls.
import { writeSync } from "node:fs";
import { realStateDisk } from "@coterie/service-kit/internal/disk";
import { fileDisk } from "@coterie/storage";
import { diskSteps } from "../twins/disk-steps.ts";

const root = process.argv[2];
for await (const _ of diskSteps({ disk: fileDisk(root), stateDisk: realStateDisk }, root))
  writeSync(1, "step\n");
