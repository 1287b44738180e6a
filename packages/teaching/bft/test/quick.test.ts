// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./blocks.cases.ts";
import "./cometbft.cases.ts";
import "./draw.cases.ts";
import "./economy.cases.ts";
import "./elections.cases.ts";
import "./evidence.cases.ts";
import "./members.cases.ts";
import "./model.cases.ts";
import "./proposals.cases.ts";
import "./pruning.cases.ts";
import "./requests.cases.ts";
import "./restarts.cases.ts";
import "./stake.cases.ts";
import "./validators.cases.ts";
import "./votes.cases.ts";
