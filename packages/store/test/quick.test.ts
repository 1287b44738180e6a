// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./balance.cases.ts";
import "./bounds.cases.ts";
import "./damage.cases.ts";
import "./disk.cases.ts";
import "./etcd.cases.ts";
import "./model.cases.ts";
import "./owned-ranges.cases.ts";
import "./placement.cases.ts";
import "./planted.cases.ts";
import "./rebalancing.cases.ts";
import "./state.cases.ts";
import "./stored.cases.ts";
import "./templates.cases.ts";
import "./version-2.cases.ts";
