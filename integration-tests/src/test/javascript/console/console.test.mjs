// SPDX-License-Identifier: Apache-2.0
// Uses the console in Chromium. ConsoleIT starts the mesh and runs this file from the checkout's root.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";
import { LAN_HOST } from "./browser.mjs";
import { completeRecording, sampleFleet, sampleResponses } from "./sample-mesh.mjs";
import {
  apply,
  baseUrl,
  choose,
  chooseModel,
  click,
  confirm,
  dialog,
  follow,
  navigation,
  nodeUrl,
  open,
  operate,
  operatorProxy,
  page,
  profile,
  proxy,
  region,
  responses,
  run,
  say,
  sees,
  setup,
  signAndApply,
  warningsOf,
} from "./steps.mjs";

const { viewerKey, clientKey, launcher, nodeAddress, spareEngine, sparePorts, scratch } = setup;
const MARKUP = "<img id=injected src=x>";
// The answers of a real node, a minute after the site warehouse was cut off.
const RECORDING = readFileSync(new URL("recorded-outage.json", import.meta.url), "utf8");
const OUTAGE = JSON.stringify(completeRecording(JSON.parse(RECORDING)));
/** Lets the next chat get these events of a stream. */
function answerWith(choices, headers = {}) {
  const body = choices.map((choice) => `data: ${JSON.stringify({ choices: [choice] })}\n\n`).join("");
  return page.route("**/v1/chat/completions", (route) => route.fulfill({ body, headers }), { times: 1 });
}

/** Holds the next chat of a tab open, without an answer. */
const leaveUnanswered = (tab) => tab.route("**/v1/chat/completions", () => {}, { times: 1 });

let operatorLink;

/** Loads the console with the operator's sign-in, which the first call makes. */
async function openAsOperator() {
  const first = !operatorLink;
  operatorLink ??= await operate("console");
  await open(operatorProxy.url, first ? new URL(operatorLink).hash : "#/machines");
  if (first) {
    await sees("3 of 3 sites in reach");
    await follow("Machines");
  }
  await sees("node-3", region("node-3"));
  await sees("signed in", page.getByRole("banner"));
}

async function enterKey(key) {
  await follow("Keys");
  const input = page.getByLabel("API key", { exact: true });
  await region("Sign-in").waitFor();
  if (!(await input.isVisible())) await page.getByText("Use an API key in this tab").click();
  await input.fill(key);
  await input.press("Enter");
}

async function useKey(role, key) {
  await enterKey(key);
  await sees(`A ${role}'s key`, region("Sign-in"));
}

async function review(yaml) {
  await page.getByLabel("YAML documents").fill(yaml);
  await click("Review");
}

/** Keeps the model on node-3 busy during `check`, because an idle node reports no run time. */
async function withSlowRequests(check) {
  const body = JSON.stringify({ inputs: [{ name: "x", datatype: "FP32", shape: [1], data: [1] }] });
  let checking = true;
  async function sendRequests() {
    while (checking) {
      const response = await fetch(`${nodeUrl}v2/models/slow/infer`, { method: "POST", body });
      assert.ok(response.ok, await response.text());
    }
  }
  await Promise.all([sendRequests(), check().finally(() => (checking = false))]);
}

/** Chooses a client, and runs its lines once they look as `shown`. Returns their output. */
async function runLines(client, shown, program, followedBy = "") {
  const lines = page.getByLabel("lines", { exact: true });
  await choose("Client", client);
  await sees(shown, lines);
  return (await promisify(execFile)(program, ["-c", (await lines.innerText()) + followedBy], { cwd: scratch })).stdout;
}

async function sendImage() {
  await follow("Try it");
  await chooseModel("digits");
  await page.getByLabel("Choose or drop an image").setInputFiles("deploy/models/seven.png");
  await sees(/^7$/, page.locator(".finding strong"));
}

test("a new user finds the slowest node, sends an image and sees why it went there", { timeout: 120_000 }, async () => {
  const response = await open(nodeUrl);
  assert.match(response.headers()["content-security-policy"], /^default-src 'self';/);
  await follow("Mesh");
  await sees(/Memory.*B of .*B/, page.locator("aside"));
  await withSlowRequests(async () => {
    await sees(/node-3\s*(\d{3} ms|[\d.]+ s)/, region("Slowest node"));
    await sees("/s", page.locator(".flow"));
  });
  await sendImage();
  await sees(/browser.*node-1.*node-2/, region("Path"));
  await sees(/network \d.*queue \d.*preparation \d.*model \d/, region("Path"));
  await sees(/node-2.*network.*transfer.*queue.*run/, page.locator(".chosen"));
});

test("answers sentences, a chat and tensors", async () => {
  await open();
  await follow("Try it");
  await chooseModel("sentiment");
  await page.getByLabel("one sentence per line").fill(`A good film.\n${MARKUP}`);
  await click("Send");
  await sees(/POSITIVE\s*0.982/);
  await sees(MARKUP, region("Answer"));
  await sees("Answered by sentiment version 1", region("Path"));
  await page.getByLabel("one sentence per line").fill("good ".repeat(900));
  await click("Send");
  await sees("The model read only a part of this text", region("Answer"));
  await chooseModel("talk");
  await page.getByLabel("Message").fill(MARKUP);
  await click("Send");
  await sees(/node-1.*node-2/, region("Path"));
  await sees(`${MARKUP}0 1 2`, page.getByRole("log"));
  await page.getByLabel("Message").fill("first line");
  for (const key of ["Shift+Enter", "2", "Enter"]) await page.keyboard.press(key);
  await sees(/first line\s20 1 2/, page.locator("[role=log]:not([aria-busy=true])"));
  await page.reload();
  await sees("first line", page.getByRole("log"));
  assert.deepEqual(await page.locator(".user").allInnerTexts(), [MARKUP, "first line\n2"]);
  await confirm("Delete");
  await page.locator(".user").first().waitFor({ state: "detached" });
  await chooseModel("slow");
  await page.getByLabel("Tensors as JSON").waitFor();
  await click("Send");
  await sees("y FP32[1]");
});

test("builds the same signed bytes as the node", async () => {
  const vectors = JSON.parse(readFileSync("node/policy/src/test/resources/signing-vectors.json"));
  const source = "../../../../../node/daemon/src/main/resources/console/api/signed-bytes.js";
  const { proofBytes, proposalBytes } = await import(source);
  for (const [examples, build] of [
    [vectors.proofs, proofBytes],
    [vectors.proposals, proposalBytes],
  ]) {
    assert.ok(examples.length > 0);
    for (const example of examples) assert.equal(Buffer.from(await build(example)).toString("hex"), example.signed);
  }
});

/** Threat model: a signed-in browser cannot "export its key". */
test("a link signs one browser in, through a reload, with a key that cannot be exported", async () => {
  await openAsOperator();
  assert.ok(operatorLink.startsWith(`${nodeUrl}#/sign-in?link=`), operatorLink);
  assert.equal(page.url(), `${operatorProxy.url}#/machines`);
  await page.reload();
  await page.getByRole("button", { name: "Add a machine" }).waitFor();
  assert.deepEqual(await page.evaluate(() => Object.values({ ...localStorage, ...sessionStorage })), ["{}"]);
  const kept = await page.evaluate(async () => {
    const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await done(indexedDB.open("rhizome"));
    const [signIn] = await done(database.transaction("sign-ins").objectStore("sign-ins").getAll());
    return { fields: Object.keys(signIn).sort(), extractable: signIn.key.extractable };
  });
  assert.deepEqual(kept, { fields: ["expires_millis", "grant", "key", "operator"], extractable: false });

  await open(proxy.url, new URL(operatorLink).hash);
  await sees("this link was used before", page.getByRole("alert"));
  await sees("Sign in", page.getByRole("banner"));
});

test("a sign-in ends when its operator is revoked", async () => {
  const key = `${scratch}/alice.key`;
  await operate("operator", "add", "alice", "--key", key);
  await open(nodeUrl, new URL(await run(launcher, "console", "--node", nodeAddress, "--operator-key", key)).hash);
  await sees("3 of 3 sites in reach");
  await follow("Machines");
  await page.getByRole("button", { name: "Add a machine" }).waitFor();
  await operate("operator", "rm", "alice");
  await sees("The sign-in has ended");
  await page.reload();
  await sees("Sign in to add machines");
});

test("an operator attaches an engine, and pastes the lines for curl with a new key", async () => {
  await openAsOperator();
  await sees(/ready.*talk/, region("node-2"));
  await sees(`${operatorProxy.url}v1`, region("Use the models"));
  await click("Attach an engine", region("node-3"));
  await page.getByLabel("Its address").fill("ftp://engine");
  await click("Attach");
  await sees("ftp://engine", page.getByRole("dialog").getByRole("alert"));
  await page.getByLabel("Its address").fill(spareEngine);
  await click("Attach");
  await sees(/ready.*tiny:1b/, region("node-3").locator(".engine"));

  await page.getByLabel("Name of a new key").fill("my app");
  await click("Make a key");
  await sees("“my app” cannot name a key", page.getByRole("alert"));
  await page.getByLabel("Name of a new key").fill("my-app");
  await click("Make a key");
  await chooseModel("talk");
  const lines = page.getByLabel("lines", { exact: true });
  await sees(/Bearer rzk1.*talk/s, lines);
  assert.match(JSON.parse(await run("sh", "-c", await lines.innerText())).choices[0].message.content, /^0 1 2/);
  await page.getByLabel("Name of a new key").fill("my-app");
  await click("Make a key");
  await sees(/A key named “my-app” exists.*Save the key my-app/, region("Use the models"));
});

test("a job for an engine's model is submitted without a warning, by either name", async () => {
  const line = (model) => ({
    custom_id: "one",
    method: "POST",
    url: "/v1/chat/completions",
    body: { model, messages: [{ role: "user", content: "Hello" }] },
  });
  for (const model of ["tiny:1b", "tiny-1b"]) {
    writeFileSync(`${scratch}/chats.jsonl`, `${JSON.stringify(line(model))}\n`);
    const words = ["job", "submit", model, `${scratch}/chats.jsonl`, "--wait", "--node", nodeAddress];
    assert.doesNotMatch((await promisify(execFile)(launcher, words)).stderr, /warning/);
  }
});

test("a pause says which models it takes off the mesh, and all views then agree", async () => {
  await operate("model", "fallback", "talk", "tiny:1b");
  await openAsOperator();
  await click("Pause", region("node-2"));
  await sees("No node will serve talk. Its requests will fall back to tiny-1b.", dialog);
  await click("Pause", dialog);
  await sees(/talk.*paused.*No other node serves talk\. Its requests will fall back to tiny-1b/, region("node-2"));
  await follow("Models");
  await sees(/talk\s*paused.*tiny-1b/, page.getByRole("row"));
  await follow("Why");
  await chooseModel("talk");
  await sees(/would fall back to tiny-1b, on node-3.*node-2.*excluded\s*paused/, region("Routing decision"));
  assert.doesNotMatch(await region("Routing decision").innerText(), /cold: /);
  await follow("Try it");
  await chooseModel("talk");
  await say("Who answers?");
  await sees(/Answered by tiny-1b.*as the fallback for talk/, page.getByRole("log"));
  await confirm("Delete");
  await follow("Machines");
  await click("Resume", region("node-2"));
  await region("node-2").getByRole("button", { name: "Pause" }).waitFor();
  await operate("policy", "rm", "Model/talk");
});

test("the chats of a model stay readable after its engine is detached", async () => {
  await openAsOperator();
  await follow("tiny:1b");
  await say("Remember me");
  await sees(/node-3/, region("Path"));
  await follow("Machines");
  await click("Detach", region("node-3"));
  await sees("No node will serve tiny:1b. Its requests will fail.", dialog);
  await click("Detach", dialog);
  await region("node-3").locator(".engine").waitFor({ state: "detached" });
  await follow("Try it");
  await chooseModel({ label: "tiny-1b (not served)" });
  await sees("Remember me", page.getByRole("log"));
  await confirm("Delete");
});

test("the lines for curl and Python work for each task", async () => {
  copyFileSync("deploy/models/seven.png", `${scratch}/photo.jpg`);
  await open(nodeUrl, "#/machines");
  const expected = { digits: /7/, sentiment: /POSITIVE|NEGATIVE/, slow: /FP32/ };
  for (const [model, answer] of Object.entries(expected)) {
    await chooseModel(model);
    for (const [client, program] of Object.entries({ curl: "sh", Python: "python3" })) {
      const shown = new RegExp(`^${client === "curl" ? "curl" : "import"}.*models/${model}/infer`, "s");
      const stdout = await runLines(client, shown, program);
      assert.match(stdout, /outputs/);
      assert.match(stdout, answer);
    }
  }
});

test("the lines for a ranker work, and an engine's ranker gets a form", async () => {
  await operate("model", "push", "node/executor/src/test/resources/tasks/ranking", "--name", "ranker");
  await open(nodeUrl, "#/machines");
  await chooseModel("ranker");
  assert.match(await runLines("curl", /^curl.*rerank/s, "sh"), /relevance_score/);
  assert.match(await runLines("Python", /^import.*rerank/s, "python3"), /relevance_score/);

  // The model of an engine declares no tensors.
  responses["v2/models/ranker"] = { name: "ranker", inputs: [] };
  await open(proxy.url, "#/try?model=ranker");
  await page.getByLabel("Query").fill("a pet");
  await page.getByLabel("one sentence per line").fill("a cat\na car");
  await click("Send");
  await sees(/a cat\s*score\s*-?\d.*a car\s*score\s*-?\d/, region("Answer"));
});

const PYTHON = setup.python;
const WITH_PYTHON = { skip: !PYTHON && "it needs RHIZOME_OPENAI_PYTHON, with openai, anthropic and ollama" };

test("the lines for the packages of OpenAI and Anthropic work", WITH_PYTHON, async () => {
  await open(nodeUrl, "#/machines");
  await chooseModel("talk");
  assert.match(await runLines("Python", /^from openai.*chat/s, PYTHON), /^0 1 2/);
  const asking = 'model="talk", messages=[{"role": "user", "content": "Hello"}]';
  const calls = {
    OpenAI: `import openai; print(openai.chat.completions.create(${asking}))`,
    Anthropic: `import anthropic; print(anthropic.Anthropic().messages.create(${asking}, max_tokens=9))`,
  };
  // The mock engine answers Anthropic's route with the request.
  const answers = { OpenAI: /0 1 2/, Anthropic: /model='talk'.*Hello/ };
  for (const [name, call] of Object.entries(calls)) {
    const shown = new RegExp(`^export ${name}`, "i");
    assert.match(await runLines(`${name} variables`, shown, "sh", `\n'${PYTHON}' -c '${call}'`), answers[name]);
  }
});

test("the lines for Ollama's package work", WITH_PYTHON, async () => {
  await open(nodeUrl, "#/machines");
  await chooseModel("talk");
  const call = 'import ollama; print(ollama.chat("talk", [{"role": "user", "content": "Hello"}]).message.content)';
  assert.match(await runLines("Ollama variables", /^export OLLAMA/, "sh", `\n'${PYTHON}' -c '${call}'`), /^0 1 2/);
});

/** These programs are too large to install. Each stand-in reads its program's variables, and sends its requests. */
const STAND_INS = {
  "Open WebUI": `open-webui() {
    [ "$*" = serve ] && call "$(printenv OPENAI_API_BASE_URL)/models" | grep -q '"talk"' &&
      chat "$(printenv OPENAI_API_BASE_URL)" talk
  }`,
  aider: `aider() {
    [ "$1" = --model ] && [ "\${2%%/*}" = openai ] && chat "$(printenv OPENAI_API_BASE)" "\${2#openai/}"
  }`,
};
const OPENAI_REQUESTS = `
  call() { key=$(printenv OPENAI_API_KEY) && curl -fsS -H "Authorization: Bearer $key" "$@"; }
  chat() {
    call "$1/chat/completions" -H 'Content-Type: application/json' \\
      -d '{"model": "'"$2"'", "stream": true, "messages": [{"role": "user", "content": "Hello"}]}'
  }`;

test("the lines for Open WebUI and aider carry the requests of those programs", async () => {
  await open(nodeUrl, "#/machines");
  await chooseModel("talk");
  const lines = page.getByLabel("lines", { exact: true });
  for (const [client, standIn] of Object.entries(STAND_INS)) {
    await choose("Client", client);
    await sees(client === "aider" ? "aider --model" : "open-webui serve", lines);
    const stream = await run("bash", "-c", [OPENAI_REQUESTS, standIn, await lines.innerText()].join("\n"));
    assert.match(stream, /"content":\s*"0.*data: \[DONE]/s);
  }
});

test("the picker for recordings takes each format that it names", async () => {
  responses["v2/models/digits"] = { name: "digits", inputs: [{ name: "audio", datatype: "BYTES", shape: [-1] }] };
  await open(proxy.url, "#/try?model=digits");
  await sees("WAV, MP3, M4A and others");
  assert.match(await page.getByLabel("Choose or drop a recording").getAttribute("accept"), /^audio\/\*,\.m4a/);
});

test("a change of the list of models keeps the chat and its draft, and a new chat has no old error", async () => {
  responses["v2/models"] = { models: [] };
  responses["v1/models"] = { data: [{ id: "talk", capabilities: ["completion"] }] };
  await open(proxy.url, "#/try");
  await leaveUnanswered(page);
  await say("A question");
  await page.getByLabel("Message").fill("half a thought");
  responses["v2/models"] = { models: ["digits"] };
  await page.getByRole("option", { name: "digits" }).waitFor({ state: "attached" });
  await click("Stop");
  assert.equal(await page.getByLabel("Message").inputValue(), "half a thought");

  responses["v1/chat/completions"] = { error: "every holder is full" };
  await sees("was stopped", page.getByRole("log"));
  await click("Send");
  await sees("every holder is full", page.getByRole("alert"));
  await click("New chat");
  await page.getByRole("alert").waitFor({ state: "detached" });
  await page.evaluate(() => localStorage.clear());
});

test("an engine's embedder gets a form and lines of its own", async () => {
  responses["v1/models"] = { data: [{ id: "talk", capabilities: ["embedding"] }] };
  await open(proxy.url, "#/try?model=talk");
  await page.getByLabel("one sentence per line").fill("a cat\na dog");
  await click("Send");
  await sees(/4 dimensions.*similarity to the first/, region("Answer"));
  await follow("Machines");
  await chooseModel("talk");
  const lines = page.getByLabel("lines", { exact: true });
  await sees("v1/embeddings", lines);
  assert.equal(JSON.parse(await run("sh", "-c", await lines.innerText())).data[0].embedding.length, 4);
});

test("the lines for Python embed a text", WITH_PYTHON, async () => {
  responses["v1/models"] = { data: [{ id: "talk", capabilities: ["embedding"] }] };
  await open(proxy.url, "#/machines");
  await chooseModel("talk");
  assert.equal(JSON.parse(await runLines("Python", /^from openai.*embeddings/s, PYTHON)).length, 4);
});

test("a chat marks cuts, and loses nothing to a reload or a second tab", async (context) => {
  await open(proxy.url, "#/try?model=talk");
  const log = page.getByRole("log");
  await answerWith([{ delta: { content: "Once" }, finish_reason: "length" }], { "rhizome-truncated": "0" });
  await say("A story");
  await sees(/Once.*limit of its length.*read only a part/, log);
  await leaveUnanswered(page);
  await say("Go on");
  await click("Stop");
  await sees(/Go on.*was stopped/, log);

  await leaveUnanswered(page);
  await say("Are you there?");
  await page.getByLabel("Message").fill("half a thought");
  await page.reload();
  await sees(/Are you there\?.*broke off/, log);
  assert.equal(await page.getByLabel("Message").inputValue(), "half a thought");

  const other = await profile.newPage();
  context.after(() => other.close());
  await other.goto(page.url());
  await leaveUnanswered(page);
  await say("From the first tab");
  await sees("From the first tab", other.getByRole("log"));
  await say("From the second tab", other);
  await other.getByRole("region", { name: "Path" }).waitFor();
  await click("Stop");
  await sees(/From the first tab.*was stopped/, log);
  const chats = await page.evaluate(() => JSON.stringify(localStorage));
  assert.match(chats, /From the second tab/);
  assert.equal(await page.getByRole("option", { name: "A story" }).count(), 2);
  await page.evaluate(() => localStorage.clear());
});

test("an answer is Markdown with its reasoning, and can neither inject markup nor load an image", async () => {
  const content = `**bold** ${MARKUP}\n\n- [bad](javascript:alert(1))\n- ![seen](http://other.test/a)\n\n\`\`\`\n<b>\n\`\`\``;
  await answerWith([{ delta: { reasoning: "First think." } }, { delta: { content }, finish_reason: "stop" }]);
  await open(proxy.url, `#/sign-in?key=${clientKey}`);
  await chooseModel("talk");
  assert.ok(!page.url().includes(clientKey));
  await page.getByLabel("Message").fill("Hello");
  await click("Send");
  const answer = page.locator(".assistant").last();
  await sees("bold", answer.locator("strong"));
  await sees(MARKUP, answer);
  assert.equal(await answer.locator("pre").innerText(), "<b>");
  assert.deepEqual(await answer.locator("a").allInnerTexts(), ["seen"]);
  await answer.getByText("Reasoning").click();
  await sees("First think.", answer.locator("details[open]"));
  await confirm("Delete");

  // A new tab has no session storage, but still has the key of a QR code.
  await page.evaluate(() => sessionStorage.clear());
  await page.reload();
  await follow("Keys");
  await click("Forget");
});

test("a model's name stays one word in the lines for clients", async () => {
  const { CLIENTS } = await import("../../../../../node/daemon/src/main/resources/console/machines/client-lines.js");
  const model = `a b'; echo "$HOME" \`id\`\\`;
  const wordsOf = async (name) => {
    const lines = CLIENTS[name]({ root: "http://127.0.0.1:1", model, task: "chat", key: "", tls: false });
    return (await run("sh", "-c", `${name}() { printf '%s\\n' "$@"; }\n${lines}`)).split("\n");
  };
  assert.equal(JSON.parse((await wordsOf("curl")).at(-1)).model, model);
  assert.deepEqual(await wordsOf("aider"), ["--model", `openai/${model}`]);
});

test("a small mesh opens with its machines, and the views that it does not use are in a menu", async () => {
  const mesh = await (await fetch(`${nodeUrl}admin/v1/mesh`)).json();
  responses["admin/v1/mesh"] = { ...mesh, nodes: mesh.nodes.map((node) => ({ ...node, site: "" })) };
  responses["admin/v1/console"] = { kinds: ["Tenant", "Pipeline"] };
  responses["admin/v1/jobs"] = { jobs: [] };
  await open();
  await sees("Machines", page.locator("h1"));
  await navigation.getByRole("link", { name: "Pipelines" }).waitFor();
  const shown = await navigation.getByRole("link").allInnerTexts();
  assert.deepEqual(shown, ["Machines", "Try it", "Models", "Keys", "Overview", "Pipelines"]);
});

test("a problem of drift leads to the features that moved", async () => {
  await open(proxy.url, "#/drift");
  await page.getByRole("table", { name: "Drift" }).or(page.getByText("No requests have been sampled")).waitFor();
  const features = [{ name: MARKUP, score: 2.5, measure: "mean", reference: 0.25, recent: 0.75 }];
  const subject = { model: "digits", version: 1, output: false };
  const status = { subject, site: "lab", score: 2.5, state: "drifting", reference_requests: 400, updated_millis: 0 };
  const summary = "drifted at 2026-12-26T16:43:39Z";
  const problem = { kind: "drift", subject: "digits/input", severity: "warning", summary, remedy: "look" };
  responses["admin/v1/drift"] = { statuses: [{ ...status, features }], missing: [] };
  responses["admin/v1/problems"] = { problems: [problem], missing: [] };
  await open();
  await sees("drifted at Dec 26, 2026, 16:43:39", region("Problems"));
  await follow("digits/input");
  await sees(/<img.*2.5.*mean.*0.25.*0.75.*drift reset digits --site lab/, region("The inputs of digits v1 at lab"));
});

test("an operator loads and unloads a model on another node, and is told which copies go with it", async (context) => {
  await apply({ kind: "Placement", name: "guard", spec: { model: "sentiment", mode: "protect" } });
  context.after(() => operate("policy", "rm", "Placement/guard"));
  await openAsOperator();
  await follow("Models");
  await follow("talk");
  await sees("attached engine", region("talk"));
  await follow("Models");
  await page.getByLabel("Search models").fill("senti");
  await page.getByRole("link", { name: "talk" }).waitFor({ state: "detached" });
  await follow("sentiment");
  await sees(/standby|idle/, region("sentiment"));
  await click("Unload", page.getByRole("row", { name: "node-2" }));
  await sees(/last pinned copy.*No node will serve sentiment version 1/, dialog);
  const keep = dialog.getByRole("button", { name: "Unload here, and keep it on" });
  const keeper = (await keep.innerText()).split(" ").at(-1);
  await keep.click();
  await sees("node-2 has unloaded sentiment v1");
  await sees(/ready/, page.getByRole("row", { name: keeper }));
  await sees(/stored/, page.getByRole("row", { name: "node-2" }));

  // The command line gets the same answer.
  assert.match(
    await warningsOf("model", "unload", "sentiment", "--on", keeper),
    /No node will serve sentiment version 1/,
  );
  await region("sentiment").getByLabel("Load on").selectOption({ label: "node-3" });
  await click("Load", region("sentiment"));
  await sees("node-3 has loaded sentiment v1");
});

test("the command line names the same copies, and how to keep one", async (context) => {
  await apply({ kind: "Placement", name: "guard", spec: { model: "ranker", mode: "protect" } });
  context.after(() => operate("policy", "rm", "Placement/guard"));
  await open(nodeUrl, "#/models?model=ranker");
  await sees(/standby|idle/, region("ranker"));
  assert.match(
    await warningsOf("model", "unload", "ranker"),
    /last pinned copy of ranker.*No node will serve ranker.*rhizome model load ranker --on node-[23]/s,
  );
});

test("an operator creates, edits, restores and deletes a rule, which Why names", async () => {
  const route = (tier) => `kind: Route\nname: guarded\nspec: {models: slow, tiers: [${tier}]}\n`;
  await openAsOperator();
  await follow("Policy");
  await click("New");
  await review(route("edge").replace("tiers", "tires"));
  await sees("tires", page.getByRole("alert"));
  await page.keyboard.press("Escape");
  await page.reload();
  await click("Continue the draft of a new resource");
  assert.match(await page.getByLabel("YAML documents").inputValue(), /tires/);
  await review(route("edge"));
  await signAndApply();
  await follow("Why");
  await chooseModel("slow");
  await sees(/node-3.*tiers \[edge\] exclude/, page.locator(".excluded"));
  await follow("Policy");
  await follow("Route/guarded");
  await click("Edit");
  const current = await page.getByLabel("YAML documents").inputValue();
  assert.match(current, /^version: \d+$/m);
  await review(current.replace("edge", "core"));
  await signAndApply();
  await sees("edge", region("History").locator("del"));
  await click("Restore");
  await signAndApply();
  await sees("core", region("History").locator("del"));
  await click("Delete");
  await signAndApply();
  await sees("Route/guarded (deleted)", region("History"));
});

test("the map draws each link of the way to a node", async () => {
  Object.assign(responses, sampleResponses(5));
  const [, first, second, far, lost] = responses["admin/v1/mesh"].nodes.map(({ info }) => info);
  second.way = [first.node_id];
  far.way = [first.node_id, second.node_id];
  lost.out_of_reach = true;
  responses["admin/v1/mesh"].nodes[4].health = "out of reach";
  await open();
  await follow("Mesh");
  await sees("out of reach", page.locator(".map"));
  assert.equal(await page.locator(".map .way").count(), 3);
  await page.locator(`.node[href*="${second.node_id}"] .health`).click();
  await page.locator(".map .stressed").first().waitFor();
  assert.equal(await page.locator(".map .stressed").count(), 2);
});

test("the morning after, the first pages tell which site was away, when, and which requests failed", async () => {
  Object.assign(responses, JSON.parse(OUTAGE));
  await open();
  await sees(/no node of site warehouse is in reach.*check the site's link/, region("Problems"));
  await follow("Overview");
  await sees(/site warehouse.*16:43.*still away/, region("Outages"));
  await sees(/stock.*factory.*16:42 – 16:44.*153 unavailable/, region("Failed requests").getByRole("row"));
  await sees("the site is away", region("Failures").locator("svg:has(.gap)"));
  await sees("1,488 served, 690 failures", region("Requests by model"));
  await page.getByRole("combobox", { name: "Lines by" }).selectOption("model");
  await sees(/digits.*inspector.*stock/, region("Requests"));
  await follow("Mesh");
  await sees("30 of 88 lost", page.locator(".map"));
  await sees("warehouse · away", page.locator(".map"));
  await follow("Models");
  await sees(/stock\s*down/, page.getByRole("row"));

  const [outage] = responses["admin/v1/events"].outages;
  Object.assign(outage, { to_millis: outage.from_millis + 3_600_000, ongoing: false });
  await follow("Overview");
  await sees(/site warehouse.*16:43.*17:43.*60 min/, region("Outages"));
  assert.equal(await region("Outages").locator("tbody tr").count(), 1);
});

test("the Overview sums the use of keys and tenants, and offers it as CSV", async () => {
  Object.assign(responses, JSON.parse(OUTAGE));
  const { total } = responses["admin/v1/reports"];
  const use = (succeeded) => ({ ...total.models[0], succeeded, failed: { overloaded: 2 }, input_tokens: 500 });
  total.keys = [
    { tenant: "acme", name: MARKUP, id: "a1", models: [use(1000), use(200)] },
    { tenant: "acme", name: "=sum", id: "b2", models: [use(30)] },
  ];
  await open();
  await follow("Overview");
  const card = region("Use by app");
  await sees(/acme\s*<img.*a1\s*1,204\s*4\s*1,000/, card.getByRole("row"));
  const link = await card.getByRole("link", { name: "Download CSV" }).getAttribute("href");
  assert.match(decodeURIComponent(link), /\n"acme","'=sum","b2",32,2,500,/);
  await card.getByRole("combobox", { name: "Rows by" }).selectOption("tenant");
  await sees(/acme\s*1,236\s*6\s*1,500/, card.getByRole("row"));
});

test("the id of a request leads to its path and its times", async () => {
  await open();
  await sendImage();
  const [id] = (await region("Path").innerText()).match(/req_\w+/);
  await follow("Overview");
  await page.getByLabel("Request id").fill(id);
  await page.keyboard.press("Enter");
  await sees(new RegExp(`${id}.*digits.*queue \\d.*node-2: answered`), region("Slow and failed requests"));
});

test("merges histograms to the percentile that the node computes", async () => {
  const { percentile } = await import("../../../../../node/daemon/src/main/resources/console/history/series.js");
  const { reports, total } = JSON.parse(OUTAGE)["admin/v1/reports"];
  const parts = reports.flatMap(({ models }) => models).filter(({ model }) => model === "digits");
  const { p99_micros } = total.models.find(({ model }) => model === "digits").latency;
  assert.ok(
    Math.abs(
      percentile(
        parts.map(({ latency }) => latency),
        0.99,
      ) /
        p99_micros -
        1,
    ) < 0.001,
  );
});

test("an operator starts and reverts a rollout, and finds it among the events", async () => {
  await openAsOperator();
  await follow("Models");
  await sees("No move is planned", region("Placement"));
  await follow("sentiment");
  await click("Start a rollout");
  await choose("To", "2");
  await click("Review");
  await signAndApply();
  await follow("Rollouts");
  await sees("v1 → v2 running", region("Rollout of sentiment"));
  await click("Complete");
  await sees("no node has version 2", region("Rollout of sentiment").getByRole("alert"));
  await click("Revert");
  await signAndApply();
  await sees(/v1 → v2 reverted.*an operator ended it/, region("Rollout of sentiment"));
  await page.getByRole("button", { name: /revert/i }).waitFor({ state: "detached" });
  await follow("Events");
  await page.getByLabel("Search events").fill("node-started");
  await page.reload();
  assert.equal(await page.getByLabel("Search events").inputValue(), "node-started");
  await sees("node-1", page.getByRole("table", { name: "Events" }));
});

test("an operator stops and resumes an upgrade", async () => {
  const spec = { release: "9.9.9", releases: [{ platform: "other", manifest: "ab".repeat(32) }] };
  await apply({ kind: "Upgrade", name: "mesh", spec });
  await openAsOperator();
  await follow("Upgrade");
  await sees("no package for its platform", region("Upgrade"));
  await click("Stop");
  await signAndApply();
  await sees("stopped, wave 1 of 1", region("Upgrade"));
  await click("Resume");
  await signAndApply();
  await sees("completed, wave 1 of 1", region("Upgrade"));
  await operate("policy", "rm", "Upgrade/mesh");
  await operate("policy", "rm", "UpgradeStep/mesh");
});

test("a sign-in learns how to finish the upgrade from release 0.6, and the node refuses that it does so", async () => {
  responses["admin/v1/upgrade"] = { phase: "NONE", finish: "BLOCKED", finish_obstacle: "node-3 is away" };
  await openAsOperator();
  await follow("Upgrade");
  await sees("cannot be finished yet: node-3 is away", region("Finish"));
  responses["admin/v1/upgrade"].finish = "DUE";
  await sees(/cannot be undone.*rhizome upgrade finish/, region("Finish"));

  const refusal = await page.evaluate(async (url) => {
    const { newProposalId, propose } = await import(`${url}console/api/changes.js`);
    const { mesh, version } = await (await import(`${url}console/api/client.js`)).read("admin/v1/policy/status");
    const body = '{"name":"release-0.6","reason":"the upgrade is finished"}';
    const changes = [{ kind: "Revoked", name: `release6${"a".repeat(44)}`, expected: 0, body }];
    return propose(newProposalId(), { mesh, basis: version, changes }).catch((error) => error.message);
  }, baseUrl);
  assert.match(String(refusal), /a sign-in to the console cannot change Revoked.release6a+; use the operator's key/);
});

test("an operator creates a key that works, and revokes it", async () => {
  await openAsOperator();
  await follow("Keys");
  await page.getByLabel("Name", { exact: true }).fill("night-shift");
  await region("API keys").locator("[name=role]").selectOption("viewer");
  await page.getByLabel("Days until it expires").fill("30");
  await click("Create");
  await sees(/expires: \w+ \d+, \d{4}/, dialog);
  await signAndApply();
  const key = await page.getByLabel("key night-shift", { exact: true }).innerText();
  await useKey("viewer", key);
  const status = async () =>
    (await fetch(`${nodeUrl}admin/v1/policy`, { headers: { Authorization: `Bearer ${key}` } })).status;
  const row = page.getByRole("row", { name: "night-shift" });
  await row.waitFor();
  assert.equal(await status(), 200);
  await click("Revoke", row);
  await signAndApply();
  await row.waitFor({ state: "detached" });
  assert.equal(await status(), 401);
  await sees("The viewer's key no longer works", region("Sign-in"));
});

test("a firing alert is a problem on every screen, and a silence covers only that alert", async () => {
  // The first test has sent the slow requests.
  const spec = { latency: { above: "10ms" }, model: "slow", window: "1h", minRequests: 1, for: "0s" };
  await apply(
    { kind: "Alert", name: "late", spec: { ...spec, severity: "warning" } },
    { kind: "Alert", name: "very-late", spec: { ...spec, severity: "critical" } },
  );
  await openAsOperator();
  await follow("Sites");
  await sees(/critical\s*slow/, region("Problems"));
  await page.goto(`${baseUrl}#/overview?problem=drift`);
  await sees("No problems of this kind", region("Problems"));
  await sees("slow", page.getByLabel("Worst problem"));
  await follow("Alerts");
  const rows = page.getByRole("table", { name: "Alerts" }).locator("tbody tr");
  await sees("warning", rows.nth(1));
  await click("Silence for 4 h", rows.nth(1));
  await signAndApply();
  await sees(/warning.*silenced/, rows.nth(1));
  await sees(/critical.*no receiver/, rows.first());
  await click("End", page.getByRole("table", { name: "Silences" }));
  await signAndApply();
  await sees("No alert is silenced");
  await operate("policy", "rm", "Alert/late");
  await operate("policy", "rm", "Alert/very-late");
});

test("an alert names its receivers", async () => {
  const problem = { kind: "node-absent", subject: "node-3", site: "field", severity: "warning", summary: MARKUP };
  const alert = { rule: "problems", problem, since_millis: 0, firing: true, receivers: ["eu"], delivered_to: ["eu"] };
  responses["admin/v1/alerts"] = { alerts: [alert], silences: [], receivers: ["eu"], missing: [] };
  await open(proxy.url, "#/alerts");
  await sees(/<img.*sent to eu/, page.getByRole("row"));
});

/** Lets the proxy answer for a pipeline `door`, whose latest frame has this result. */
function showDoor(result) {
  const image = readFileSync("deploy/models/seven.png", "base64");
  const door = {
    name: "door",
    source: "clip.mkv",
    state: "running",
    rate: 5,
    lag_millis: 40,
    faults: [],
    inputs: {},
    escalations: {},
    sinks: [],
  };
  responses["admin/v1/pipelines"] = { pipelines: [door] };
  responses["admin/v1/pipelines/door/frame"] = { image, media_type: "image/png", result };
}

test("draws the latest frame of a pipeline with its boxes", async () => {
  showDoor({ findings: [{ label: MARKUP, score: 0.91, box: { xmin: 0, ymin: 0, xmax: 4, ymax: 4 } }] });
  await open();
  await follow("Pipelines");
  await follow("door");
  await sees(/<img.*0\.91/, region("door"));
  await page.waitForFunction(
    () => document.querySelector("canvas").getContext("2d").getImageData(0, 0, 1, 1).data.join() === "47,224,164,255",
  );
});

test("shows the zones of a pipeline, and plans a line that the operator draws", async () => {
  const objects = JSON.parse('{"zones": {"porch": [[0, 0], [0.2, 0], [0, 0.2]]}}');
  const spec = { source: { file: "clip.mkv" }, steps: [{ model: "digits" }], objects };
  showDoor({ objects: { ...objects, counts: { zones: { porch: { person: 2 } } } } });
  await openAsOperator();
  responses["admin/v1/policy"] = { resources: [{ kind: "Pipeline", name: "door", body: JSON.stringify(spec) }] };
  await follow("Pipelines");
  await follow("door");
  await sees(/zone porch\s*person 2/, region("door"));

  await click("Draw a line");
  const frame = page.locator(".shapes");
  const { width, height } = await frame.boundingBox();
  for (const y of [0.3, 0.8]) await frame.click({ position: { x: width / 2, y: y * height } });
  await page.getByLabel("Name").fill("gate");
  const [request] = await Promise.all([page.waitForRequest(/policy\/plan/), click("Review")]);

  const { zones, lines } = JSON.parse(request.postDataJSON().yaml).spec.objects;
  const tenths = lines.gate.flat().map((fraction) => Math.round(10 * fraction));
  assert.deepEqual(zones, objects.zones);
  assert.deepEqual(tenths, [5, 3, 5, 8]);
  await dialog.waitFor();
});

test("removing the only zone gives the sinks their results back", async () => {
  const objects = JSON.parse('{"zones": {"porch": [[0, 0], [0.2, 0], [0, 0.2]]}}');
  const sink = { webhook: "http://127.0.0.1:1/" };
  const plain = { source: { file: "clip.mkv" }, steps: [{ model: "digits" }], sinks: [{ ...sink, changes: true }] };
  const stored = (spec) => ({ kind: "Pipeline", name: "door", body: JSON.stringify(spec) });
  const zoned = stored({ ...plain, objects, sinks: [sink] });
  showDoor({ objects });
  await openAsOperator();
  responses["admin/v1/policy"] = { resources: [zoned] };
  responses["admin/v1/policy/history"] = { records: [{ changes: [zoned] }, { changes: [stored(plain)] }] };
  await follow("Pipelines");
  await follow("door");
  const [request] = await Promise.all([page.waitForRequest(/policy\/plan/), click("Remove porch")]);
  assert.deepEqual(JSON.parse(request.postDataJSON().yaml).spec, plain);
  await sees("will get results in place of events", dialog);

  // A node refuses such a change while results wait for a sink.
  responses["admin/v1/policy/proposals"] = { error: "3 results wait. Wait, or set `force`, as --force does" };
  await click("Sign and apply");
  const [forced] = await Promise.all([page.waitForRequest(/proposals/), click("Apply without delivering them")]);
  assert.equal(forced.postDataJSON().force, true);
});

test("a chat that outgrows the browser's room says so, and keeps its saved revision", async () => {
  await open(proxy.url);
  const outcome = await page.evaluate(async () => {
    const main = document.querySelector("script[type=module]").src;
    const { saveChat, savedChats } = await import(new URL("try/saved-chats.js", main).href);
    const short = saveChat({ id: "long", model: "wordy", messages: [{ role: "user", content: "first" }] });
    const long = saveChat({ ...short, messages: [{ role: "user", content: "x".repeat(2_000_000) }] });
    const kept = savedChats("wordy").map(({ messages }) => messages[0].content);
    saveChat({ ...long, messages: [] });
    return [short.isUnsaved, long.isUnsaved, kept, savedChats("wordy").length];
  });
  assert.deepEqual(outcome, [false, true, ["first"], 0]);
});

test("lists the earlier findings of a pipeline, and reads the frame of one", async () => {
  showDoor({ findings: [] });
  const findings = [{ label: "cat", score: 0.5 }];
  responses["admin/v1/pipelines/door/frame"].kept = { 7: { positionMillis: 1500, findings } };
  await open(proxy.url, "#/pipelines?name=door");
  await sees(/Nothing was found in the latest frame.*at 1.5 s\s*cat/, region("door"));
  await Promise.all([page.waitForRequest(/frame\?number=7$/), click("Show the frame")]);
  await click("Back to the latest frame");
});

test("a job whose items failed says so, and why", async () => {
  const body = JSON.stringify({ inputs: [{ name: "wrong", datatype: "FP32", shape: [1], data: [1] }] });
  const response = await fetch(`${nodeUrl}v1/jobs?model=digits&id=faulty`, { method: "POST", body });
  assert.ok(response.ok, await response.text());
  await open(proxy.url, "#/jobs");
  await sees(/^failed$/, page.getByRole("row", { name: "faulty" }).locator(".status.bad"));
  await click("Results");
  await sees(/wrong|image/, page.getByRole("table", { name: "Failed items" }));
  await click("Close", dialog);

  const items = [0, 1].map((item) => `${JSON.stringify({ item, error: `row ${item}, column 'age': no number` })}\n`);
  await page.route("**/v1/jobs/faulty/results*", (route) => route.fulfill({ body: items.join("") }), { times: 1 });
  await click("Results");
  await sees(/row N, column 'age': no number\s*2\s*0, 1/, dialog.getByRole("row"));
});

test("names, labels and errors stay text", async () => {
  const texts = ["name", "site", "tier", "verdict", "condition", "report_error", "router"];
  Object.assign(
    responses,
    JSON.parse(JSON.stringify(sampleResponses(5)), (key, value) => (texts.includes(key) ? MARKUP : value)),
  );
  const resource = { kind: "Site", name: MARKUP, yaml: MARKUP };
  responses["admin/v1/jobs"] = { error: MARKUP };
  responses["admin/v1/policy"] = { version: 1, resources: [resource] };
  responses["admin/v1/policy/history"] = { records: [{ author: MARKUP, changes: [resource] }] };
  for (const path of ["admin/v1/problems", "admin/v1/reports", "admin/v1/events"]) {
    const fields = ["subject", "site", "model", "summary", "remedy", "text", "reason"];
    responses[path] = JSON.parse(OUTAGE, (key, value) => (fields.includes(key) ? `${MARKUP}\`${MARKUP}\`` : value))[
      path
    ];
  }
  await open();
  const places = {
    Machines: ".machine",
    Overview: ".chart",
    Events: "td",
    Mesh: ".node",
    Models: "td",
    Why: ".excluded",
    Jobs: ".notice",
    Policy: "summary",
  };
  for (const [view, selector] of Object.entries(places)) {
    await follow(view);
    await sees(MARKUP, page.locator(selector));
    assert.equal(await page.locator("#injected").count(), 0, view);
  }
});

test("an object from JSON is not rendered as an element", async () => {
  await open();
  const markup = await page.evaluate(() => {
    const label = JSON.parse('{"type": "b", "props": {"children": "label"}, "constructor": null, "__v": 1}');
    const parent = document.createElement("div");
    globalThis.preact.render(globalThis.preact.h("p", null, label), parent);
    return parent.innerHTML;
  });
  assert.equal(markup, "<p></p>");
});

test("draws 100 nodes apart, distant sites further away, with traffic, transfers and jobs", async () => {
  Object.assign(responses, sampleResponses(100));
  await open();
  await follow("Mesh");
  await sees("virginia", page.locator(".map"));
  const boxes = (selector) => page.$$eval(selector, (all) => all.map((each) => each.getBoundingClientRect().toJSON()));
  const distance = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);
  const marks = await boxes(".node .capacity");
  assert.equal(marks.length, 100);
  assert.ok(marks.every((a) => marks.every((b) => a === b || distance(a, b) > a.width)));
  const [, frankfurt, virginia, factory] = await boxes(".site");
  assert.ok(distance(factory, virginia) > 1.5 * distance(factory, frankfurt));
  assert.ok((await boxes(".flow")).length > 0);
  await follow("Models");
  await sees(/fra-1.*256 MiB of 1 GiB/, page.getByRole("table", { name: "Transfers" }));
  await follow("Jobs");
  await sees(/june.*detector.*3 of 8.*0.75 of about 2/, page.getByRole("row"));
  await sees(/frankfurt.*1.25.*virginia.*excluded: it cannot/, page.getByRole("table", { name: "Sites of job june" }));
});

test("a fleet opens with its sites, the worst first", async () => {
  await open();
  await sees(/lab\s*whole · 1 of 1\s*now\s*\d+\.\d+.*digits v1/, page.getByRole("row"));
  responses["admin/v1/mesh"] = sampleFleet(1000);
  await open();
  await sees("900 of 1000 sites in reach");
  await sees(/ship-0\s*away · 0 of 2.*detector v2\s*1.5 of 100 GB/, page.getByRole("row").nth(1));
  await page.getByLabel("Search sites").fill("ship-999");
  await sees(/ship-999\s*whole/, page.getByRole("row").nth(1));
});

test("shows a thousand sites as squares, and reads their nodes by the page", async () => {
  responses["admin/v1/mesh"] = sampleFleet(1000);
  await open();
  await follow("Mesh");
  await sees("1800 of 2000 nodes alive at 1000 sites", page.getByRole("heading"));
  await sees("Page 1 of 40", page.locator("main"));
  await page.locator(".site-grid a.good").nth(899).waitFor();
  await Promise.all([page.waitForRequest(/mesh\?limit=50&offset=50$/), follow("Next")]);
  await Promise.all([page.waitForRequest(/filter=site%3Dship-0$/), page.locator(".site-grid a.bad").first().click()]);
});

test("the map works by keyboard, and in light and dark", async () => {
  await open();
  await follow("Mesh");
  await sees("node-3", page.locator(".map"));
  const focused = page.locator(".node:focus", { hasText: "node-2" });
  for (let presses = 0; presses < 30 && (await focused.count()) === 0; presses++) await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await sees("node-2", page.locator("aside h2"));

  const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const light = await background();
  await page.emulateMedia({ colorScheme: "dark" });
  assert.notEqual(await background(), light);
  await click("Switch between light and dark");
  assert.equal(await background(), light);
});

test("keeps the last data and tells its age while the node is unreachable", async (context) => {
  await open();
  await follow("Mesh");
  await sees("3 of 3");
  await sees("Live", page.locator(".age"));
  context.after(() => page.context().setOffline(false));
  await page.context().setOffline(true);
  await sees(/Stale · [1-9]\d* s old.*The node does not answer/);
  assert.equal(await page.locator(".node").count(), 3);
});

test("is read-only over plain HTTP off loopback, and says why", async () => {
  await open(proxy.url.replace("127.0.0.1", LAN_HOST));
  await follow("Mesh");
  await sees("3 of 3");
  await sees(/Read-only.*plain HTTP/, page.getByRole("note"));
  await page.goto(`${baseUrl}#/sign-in?link=${"0".repeat(32)}`);
  await region("Sign-in").waitFor();
  assert.equal(await page.getByRole("alert").count(), 0, "the link was not tried");
});

test("a pairing code can be withdrawn, also after its dialog was closed", async () => {
  await openAsOperator();
  const joinCommand = page.getByLabel("join command", { exact: true });
  await click("Add a machine");
  const shown = await joinCommand.innerText();
  await click("Close");
  await click("Add a machine");
  assert.equal(await joinCommand.innerText(), shown);
  await click("Withdraw the code");
  await sees("The code has ended", page.getByRole("dialog"));
  await click("Make another code");
  assert.notEqual(await joinCommand.innerText(), shown);
});

test("an operator adds a machine with a code, and removes it", async (context) => {
  await openAsOperator();
  await click("Add a machine");
  const [, ...words] = (await page.getByLabel("join command", { exact: true }).innerText()).split(" ");
  const address = await page.getByRole("dialog").locator("code").innerText();
  const ports = Object.entries(sparePorts).map(([kind, port]) => `--${kind}-port=${port}`);
  const laptop = spawn(launcher, [...words, address, "--name=laptop", ...ports], {
    env: { ...process.env, XDG_DATA_HOME: scratch, RHIZOME_ENGINE_SEARCH_PORTS: "" },
    stdio: ["ignore", "ignore", "inherit"],
  });
  const ended = once(laptop, "exit");
  context.after(() => {
    laptop.kill("SIGKILL");
    return ended;
  });
  await sees("laptop has joined", page.getByRole("dialog"));
  await click("Close");
  await sees("No engine", region("laptop"));
  await click("Remove", region("laptop"));
  await click("Remove laptop");
  await region("laptop").waitFor({ state: "detached" });
  await follow("Events");
  await sees(/the operator set MeshKey.*set Revoked\/laptop/, page.getByRole("table", { name: "Events" }));
});

// The last test leaves the mesh requiring keys.
test("once clients need keys, a sign-in still chats, and others are asked once for keys", async () => {
  await openAsOperator();
  await follow("Policy");
  await click("New");
  await review("kind: Mesh\nname: mesh\nspec: {clients: keys}\n");
  await signAndApply();
  await sees("Mesh/mesh", region("History"));
  await open(operatorProxy.url, `#/try?model=${encodeURIComponent("not:here@all/ü")}`);
  await sees("not:here@all", page.getByRole("alert"));
  await chooseModel("talk");
  await page.getByLabel("Message").fill("Hello");
  await click("Send");
  await sees("Hello0 1 2", page.getByRole("log"));
  const other = await profile.newPage();
  await other.goto(page.url());
  await leaveUnanswered(other);
  await say("Still there?", other);
  await sees("Still there?", page.getByRole("log"));
  await follow("Keys");
  await confirm("Sign out");
  await sees("Sign in", page.getByRole("banner"));
  await sees("Sign in", other.getByRole("banner"));
  await other.goto("about:blank");
  await other.close();
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /Still there|Hello/);
  await open(operatorProxy.url);
  await sees("rhizome console", region("Sign-in"));
  assert.equal(await page.getByRole("alert").count(), 0);
  await enterKey(clientKey.replace(/\.[^.]+$/, `.${"A".repeat(43)}`));
  await sees("not valid", region("Sign-in").getByRole("alert"));
  await useKey("viewer", viewerKey);
  await useKey("client", clientKey);
  await page.reload();
  await sendImage();
  await sees("The router chooses node-2");
});
