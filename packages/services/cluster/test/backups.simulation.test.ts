// Apart from cluster.simulation.test.ts, so that two cores share the longest tests.
import "./backup.cases.ts";
import "./backup-uploads.cases.ts";
import "./backup-upkeep.cases.ts";
import "./backup-room.cases.ts";
import "./backup-branches.cases.ts";
import "./backup-rivals.cases.ts";
import "./backup-writer.cases.ts";
import "./continuous-backup.cases.ts";
import "./restore-everywhere.cases.ts";
import "./shard-backups.cases.ts";
import "./shards.cases.ts";
