// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./atomic-file.cases.ts";
import "./broken-disks.cases.ts";
import "./checksum.cases.ts";
import "./compacting-journal.cases.ts";
import "./concurrent-writes.cases.ts";
import "./disk.contract.cases.ts";
import "./full-disk.cases.ts";
import "./healing-journal.cases.ts";
import "./journal.cases.ts";
import "./journal.crash.cases.ts";
import "./journal.damage.cases.ts";
import "./journal.read.cases.ts";
import "./journal.verify.cases.ts";
import "./mirrored-file.cases.ts";
import "./records.cases.ts";
import "./snapshot.cases.ts";
