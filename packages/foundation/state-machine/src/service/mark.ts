// A service nests the user's state and commands in its own. So neither kind of group may open the other's data.
import { OptionError } from "@coterie/options";

/** A field that only the state of a service has. */
export const serviceMark = "coterie:service";

export function otherKind(isOfService: boolean): Error {
  return new OptionError(
    isOfService
      ? "This group's data belongs to a service. Open it with serveGroup."
      : "This group has stored its data without serveGroup, and a service cannot open that data. Open the group as before, and give the service another name.",
  );
}
