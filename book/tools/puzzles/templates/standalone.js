// @ts-check
// Makes a puzzle's page work without a server: the simulator runs in the browser, as WebAssembly.
//
// A page that is opened from disk may not fetch a file, import a module or start a worker from a file, but it may load
// a classic script. So the simulator is a string in simulator.js, and workers start from a Blob.

/** How long a question may take. */
const TIME_LIMIT_SECONDS = 15;

/** The exit status of the simulator if the question is wrong. */
const WRONG_ARGUMENTS = 254;

const WORKER_SOURCE = `${runWasiProgram}
  onmessage = ({ data }) => runWasiProgram(...data).then(postMessage, (error) => postMessage({ stderr: String(error) }));`;

/** @param {string} address */
function loadScript(address) {
  return new Promise((onload, reject) => {
    const onerror = () => reject(new Error("The simulator couldn't be downloaded. Check your connection and reload."));
    document.head.append(Object.assign(document.createElement("script"), { src: address, onload, onerror }));
  });
}

/** @param {string} address The script that defines `GZIPPED_SIMULATOR`. */
async function compileSimulator(address) {
  if (typeof WebAssembly === "undefined" || typeof DecompressionStream === "undefined") {
    throw new Error("This browser is too old, or has WebAssembly turned off. Use another one, or run make lab.");
  }
  await loadScript(address);
  const binary = atob(GZIPPED_SIMULATOR);
  const gzipped = new Uint8Array(binary.length).map((_, index) => binary.charCodeAt(index));
  const stream = new Blob([gzipped]).stream().pipeThrough(new DecompressionStream("gzip"));
  try {
    return await WebAssembly.compile(await new Response(stream).arrayBuffer());
  } catch (error) {
    throw new Error(`This browser can't run the simulator. Use another one, or run make lab. (${error})`);
  }
}

/** Gives each question a worker to itself, so a slow question delays no other, and an endless run can be stopped. */
class WorkerPool {
  #source = URL.createObjectURL(new Blob([WORKER_SOURCE], { type: "text/javascript" }));
  /** @type {Worker[]} */
  #idle = [];

  /**
   * Runs a program in a worker. The result is `undefined` if it exceeds the time limit.
   * @param {Parameters<typeof runWasiProgram>} program
   * @returns {Promise<ProgramOutput | undefined>}
   */
  run(...program) {
    const worker = this.#idle.pop() ?? new Worker(this.#source);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        worker.terminate();
        resolve(undefined);
      }, TIME_LIMIT_SECONDS * 1000);
      worker.onerror = () => reject(new Error("This browser can't start a worker. Use another one, or run make lab."));
      worker.onmessage = ({ data }) => {
        clearTimeout(timer);
        this.#idle.push(worker);
        resolve(data);
      };
      worker.postMessage(program);
    });
  }
}

/**
 * The response that the server of `make lab` would give.
 * @param {ProgramOutput | undefined} output
 */
function toResponse(output) {
  /** @param {string} text */
  const failure = (text) => new Response(text, { status: 500 });
  if (!output) return failure(`The lab gave up after ${TIME_LIMIT_SECONDS} s. Try fewer steps.`);
  const { status, stdout, stderr } = output;
  if (status === undefined) return failure(`The simulator crashed\n\n${stderr.trim()}`);
  if (status === 0) return new Response(stdout);
  return status === WRONG_ARGUMENTS ? new Response(stdout, { status: 400 }) : failure(stdout);
}

/**
 * A replacement for the lab's `send`.
 * @param {string} address The address of simulator.js.
 * @param {Record<string, string>} servers The server that answers the questions to each path.
 * @returns {(path: string, request: { body: string }) => Promise<Response>}
 */
function simulatorAt(address, servers) {
  const workers = new WorkerPool();
  /** @type {Promise<WebAssembly.Module> | undefined} */
  let compiled;
  return async (path, { body }) => {
    compiled ??= compileSimulator(address);
    const module = await compiled;
    if (path === "lab/state") return new Response('{"builds": 1}');
    return toResponse(await workers.run(module, ["simulator", servers[path]], body));
  };
}

function adjustLinks() {
  for (const link of document.querySelectorAll("a")) {
    // Without a server, the address of a folder leads to a list of its files.
    if (link.protocol === "file:" && link.pathname.endsWith("/")) link.pathname += "index.html";
    // The frame in a chapter shows only that chapter's puzzle.
    if (link.id !== "other-server") link.target = "_top";
  }
}

{
  const { src, dataset } = /** @type {HTMLScriptElement} */ (document.currentScript);
  const lab = document.querySelector("cluster-lab");
  if (lab)
    Object.assign(lab, { send: simulatorAt(new URL("simulator.js", src).href, JSON.parse(dataset.servers ?? "")) });
  adjustLinks();
}
