// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./log/core-contract.cases.ts";
import "./log/elections.cases.ts";
import "./log/log.cases.ts";
import "./log/roles.cases.ts";
import "./search.cases.ts";
import "./synod/synod-roles.cases.ts";
import "./synod/synod.cases.ts";
import "./synod/synod.schedules.cases.ts";
import "./wire.cases.ts";
import "./former-selves.cases.ts";
