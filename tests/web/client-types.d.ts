// Compares web/client.d.ts with what tsc infers from the client's untyped sources. `make types` checks this file.
// An error here names the export, member or option that only one of the two has.

import type * as declared from "../../web/client.js";
import type { FileCalls } from "../../web/raftchat-files.js";
import type * as source from "../../web/raftchat.js";

type None<Names extends never> = Names;
type Unshared<A, B> = Exclude<keyof A, keyof B> | Exclude<keyof B, keyof A>;
/** The pattern is a method, because no function type matches an untyped JavaScript method that destructures. */
type Given<Call> = Call extends { method(...given: infer All): unknown }["method"] ? Required<All> : [];
type Fields<Value> = Value extends object ? keyof { [Key in keyof Value as string extends Key ? never : Key]: 0 } & string : never;
/** Each parameter's position, and each of its fields: "0", "0.room". */
type Inputs<All> = { [At in keyof All & `${number}`]: At | `${At}.${Fields<All[At]>}` }[keyof All & `${number}`];
type Undeclared<Source, Declared> = {
  [Name in keyof Source & keyof Declared & string]: `${Name} ${Exclude<Inputs<Given<Source[Name]>>, Inputs<Given<Declared[Name]>>>}`;
}[keyof Source & keyof Declared & string];
type Differences<Source, Declared> = Unshared<Source, Declared> | Undeclared<Source, Declared>;

export type Checked = [
  None<Differences<typeof source, typeof declared>>,
  None<Differences<source.RaftChat, declared.RaftChat>>,
  None<Differences<source.Problem, Omit<declared.Problem, "key">>>,
  None<Differences<source.MemoryOutbox, declared.MemoryOutbox>>,
  None<Undeclared<FileCalls, declared.RaftChat>>,
];
