// A lock server with its step-by-step adapter. An argument, or a flaw, names a mistake.
let mistakes, holder, token, phase, replies;

const actions = {
  acquire({ client }) {
    if (holder !== null && !mistakes.has("steals")) return { refuse: "the lock is held" };
    holder = client;
    phase[client] = "holding";
    token += 1;
    replies.push({ tag: "Granted", value: { client } });
    return { result: mistakes.has("old_token") ? token - 1 : token };
  },
  release({ client }) {
    if (holder !== client) return { refuse: "not the holder" };
    if (mistakes.has("throws")) throw new RangeError("no such lease");
    if (mistakes.has("logs")) console.log("released");
    while (mistakes.has("hangs"));
    holder = mistakes.has("wrong_type") ? false : null;
    phase[client] = "idle";
    replies.push({ tag: mistakes.has("wrong_reply") ? "Granted" : "Released", value: { client } });
    return {};
  },
};

function answer(line) {
  switch (line.type) {
    case "hello":
      return { version: 1, mode: "steps" };
    case "start":
      mistakes = new Set([...line.flaws, ...process.argv.slice(2)]);
      holder = null;
      token = 0;
      replies = [];
      return {};
    case "begin":
      phase = Object.fromEntries(line.state.phase["#map"].map(([client]) => [client, "idle"]));
      return {};
    case "apply":
      return actions[line.action](line.arguments);
    case "project":
      if (mistakes.has("hides")) phase.client1 = { "#ignore": true };
      return { state: { holder, token, phase, replies } };
    case "close":
      return {};
  }
}

require("readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => console.log(JSON.stringify(answer(JSON.parse(line)))));
