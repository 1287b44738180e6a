// Apart from cluster.simulation.test.ts, so that two cores share the longest tests.
import "./backup/backup.cases.ts";
import "./backup/upload/uploads.cases.ts";
import "./backup/upload/last-upload.cases.ts";
import "./backup/retention/maintenance.cases.ts";
import "./backup/upload/bucket-limits.cases.ts";
import "./backup/upload/former-uploader.cases.ts";
import "./backup/ownership/branches.cases.ts";
import "./backup/ownership/fence.cases.ts";
import "./backup/ownership/rivals.cases.ts";
import "./backup/ownership/takeover.cases.ts";
import "./backup/continuous-backup.cases.ts";
import "./backup/restore/restore-everywhere.cases.ts";
import "./backup/restore/safe-restore.cases.ts";
import "./backup/shard-backups.cases.ts";
import "./node/members/shards.cases.ts";
