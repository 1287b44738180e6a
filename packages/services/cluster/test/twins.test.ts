// A simulation proves something only if its parts behave like the real ones. So each contract runs against both.
import "./twins/buckets.cases.ts";
import "./twins/carriers.cases.ts";
import "./twins/clocks.cases.ts";
import "./twins/disks.cases.ts";
