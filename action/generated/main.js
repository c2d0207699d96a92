// Generated from action/main.ts by `npm run generate`. Do not edit.
import { inspect } from "node:util";
import { homedir, tmpdir } from "node:os";
import { X509Certificate, randomBytes, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { appendFileSync, closeSync, existsSync, lstatSync, mkdirSync, mkdtempSync, openSync, readFileSync, readSync, rmSync, statSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { once as once$1 } from "node:events";
import { BlockList, isIP } from "node:net";
import { spawn, spawnSync } from "node:child_process";
import { setImmediate as setImmediate$1, setTimeout as setTimeout$1 } from "node:timers/promises";
import { getCACertificates } from "node:tls";
// \0rolldown/runtime.js
var __defProp = Object.defineProperty;
var __esmMin = (fn, res, err) => () => {
	if (err) throw err[0];
	try {
		return fn && (res = fn(fn = 0)), res;
	} catch (e) {
		throw err = [e], e;
	}
};
var __exportAll = (all, flags) => {
	let target = Object.setPrototypeOf({}, null);
	for (var name in all) __defProp(target, name, {
		get: all[name],
		enumerable: true
	});
	if (!(flags & 1)) __defProp(target, Symbol.toStringTag, { value: "Module" });
	return flags & 2 ? target : Object.preventExtensions(target);
};
// src/cli/user-error.ts
const EXIT = {
	ok: 0,
	failure: 1,
	usage: 2,
	auth: 3,
	notFound: 4,
	timeout: 5,
	unavailable: 6,
	quota: 7,
	stalled: 8,
	operationFailed: 9,
	operationCancelled: 10,
	refused: 11,
	unproven: 12,
	faulty: 13,
	doubtful: 14,
	handedOver: 15,
	withLease: 125,
	hangup: 129,
	interrupted: 130,
	terminated: 143
};
var UserError = class extends Error {
	name = "UserError";
	why;
	fix;
	run;
	otherwise;
	exitCode;
	code;
	constructor(message, options = {}) {
		super(message, options.cause === void 0 ? void 0 : { cause: options.cause });
		this.why = options.why;
		this.fix = options.fix;
		this.run = options.run;
		this.otherwise = options.otherwise;
		this.code = options.code;
		this.exitCode = options.exitCode ?? EXIT.failure;
	}
};
EXIT.usage, EXIT.failure, EXIT.unavailable, EXIT.timeout, EXIT.unavailable, EXIT.stalled;
EXIT.notFound, EXIT.usage, EXIT.stalled, EXIT.stalled, EXIT.stalled, EXIT.refused, EXIT.usage, EXIT.usage, EXIT.usage, EXIT.usage, EXIT.quota, EXIT.failure, EXIT.failure, EXIT.failure, EXIT.notFound, EXIT.unproven, EXIT.notFound, EXIT.failure, EXIT.notFound, EXIT.unavailable, EXIT.notFound, EXIT.notFound, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.refused, EXIT.auth;
EXIT.auth, EXIT.auth, EXIT.notFound, EXIT.unavailable;
// src/cli/terminal/standard-streams.ts
const READER_LEFT = [
	"EPIPE",
	"ECONNRESET",
	"EIO"
];
function guardStandardStreams() {
	const { stdout, stderr } = process;
	let failure;
	const stdoutClosed = new Promise((resolve) => {
		stdout.on("error", (error) => {
			if (!READER_LEFT.includes(error.code ?? "")) failure ??= error;
			resolve();
		});
	});
	stderr.on("error", () => void 0);
	async function exit(code) {
		await delivered(stdout);
		if (failure !== void 0) stderr.write(`kobe: the output is incomplete: ${failure.message}\n`);
		await delivered(stderr);
		process.exit(code || (failure === void 0 ? process.exitCode : EXIT.failure));
	}
	process.on("uncaughtException", (error) => {
		stderr.write(`${inspect(error)}\n`);
		process.exitCode = EXIT.failure;
		return exit(EXIT.failure);
	});
	return {
		stdoutClosed,
		exit
	};
}
async function delivered(stream) {
	if (stream.writableLength > 0) await new Promise((resolve) => stream.write("", resolve));
	await new Promise((resolve) => setImmediate(resolve));
}
// src/client/errors.ts
var KobeError = class extends Error {
	name = "KobeError";
	code;
	why;
	fix;
	status;
	reason;
	retryAfterSeconds;
	fromGateway;
	constructor(code, message, details = {}) {
		super(message, details.cause === void 0 ? void 0 : { cause: details.cause });
		this.code = code;
		this.fromGateway = details.fromGateway ?? false;
		this.why = details.why;
		this.fix = details.fix;
		this.status = details.status;
		this.reason = details.reason;
		this.retryAfterSeconds = details.retryAfterSeconds;
	}
};
const ignoreError = (matches = () => true) => (error) => {
	if (error instanceof KobeError && matches(error)) return void 0;
	throw error;
};
const isNotFound = ({ status }) => status === 404;
// src/config.ts
const LOG_LEVELS = [
	"debug",
	"info",
	"warn",
	"error"
];
var ConfigError = class extends Error {
	name = "ConfigError";
};
const processEnv = () => process.env;
const WINDOWS_AGENT = String.raw`\\.\pipe\openssh-ssh-agent`;
function readEnvironment(env) {
	const home = env["HOME"] || env["USERPROFILE"] || systemHome();
	return {
		...optional("endpoint", env["KOBE_ENDPOINT"]),
		...optional("token", env["KOBE_TOKEN"]),
		...optional("ca", env["KOBE_CA"]),
		...optional("target", env["KOBE_TARGET"]),
		home,
		configHome: env["XDG_CONFIG_HOME"] || `${home}/.config`,
		...optional("editor", env["VISUAL"] || env["EDITOR"]),
		...optional("browser", env["BROWSER"]),
		...optional("sshAgent", env["SSH_AUTH_SOCK"] || (process.platform === "win32" ? WINDOWS_AGENT : void 0)),
		noColor: isSet(env["NO_COLOR"]),
		plainTerminal: isSet(env["NO_COLOR"]) || isSet(env["CI"]) || env["TERM"] === "dumb",
		isCi: isSet(env["CI"]),
		namespace: env["OPERATOR_NAMESPACE"] || "kobe-system",
		logLevel: parseLogLevel(env["KOBE_LOG_LEVEL"] || "info", "KOBE_LOG_LEVEL"),
		...optional("kubeconfig", env["KUBECONFIG"]),
		...optional("githubEnv", env["GITHUB_ENV"]),
		...optional("syncImage", env["KOBE_SYNC_IMAGE"]),
		...optional("syncArch", env["KOBE_SYNC_ARCH"]),
		...env["KOBE_ALLOW_UNISOLATED"] === "true" && { allowsUnisolated: true },
		...optional("nodeName", env["KOBE_NODE_NAME"]),
		handsOver: env["KOBE_HAND_OVER"] === "true",
		stateDir: env["KOBE_STATE_DIR"] || ".kobe",
		inCluster: Boolean(env["KUBERNETES_SERVICE_HOST"])
	};
}
const isSet = (value) => (value ?? "") !== "";
function systemHome() {
	try {
		return homedir() || ".";
	} catch {
		return ".";
	}
}
function parseLogLevel(text, source) {
	const level = LOG_LEVELS.find((known) => known === text);
	if (level !== void 0) return level;
	throw new ConfigError(`${source}=${text} is not a log level; use one of ${LOG_LEVELS.join(", ")}`);
}
function optional(key, value) {
	return value === void 0 || value === "" ? {} : { [key]: value };
}
// src/base/is-record.ts
function isRecord(value) {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}
// src/base/parse-json.ts
function parseJson(text) {
	try {
		return JSON.parse(text);
	} catch {
		return;
	}
}
// src/base/error-code.ts
function codeOf(error) {
	if (error instanceof AggregateError && error.errors.length > 0) return codeOf(error.errors[0]);
	return error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : "";
}
// src/base/size-limits.ts
const MIB = 1 << 20;
const MAX_FILE_BYTES = 16 * MIB;
const overTheLimit = (maxBytes) => `larger than the limit of ${maxBytes / MIB} MiB`;
// src/net/bounded-read.ts
const CHUNK_BYTES = 65536;
const RETRY_MS$1 = 5;
const tooLarge$1 = (what, maxBytes) => Object.assign(new Error(`${what} is ${overTheLimit(maxBytes)}`), { code: "EMSGSIZE" });
const isTooLarge = (error) => codeOf(error) === "EMSGSIZE";
function readWaiting(descriptor, chunk) {
	for (;;) try {
		return readSync(descriptor, chunk);
	} catch (error) {
		if (codeOf(error) !== "EAGAIN") throw error;
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS$1);
	}
}
function readBoundedFile(file, maxBytes = MAX_FILE_BYTES) {
	const descriptor = typeof file === "number" ? file : openSync(file, "r");
	try {
		const chunk = Buffer.alloc(CHUNK_BYTES);
		const parts = [];
		for (let size = 0; size <= maxBytes;) {
			const count = readWaiting(descriptor, chunk);
			if (count === 0) return Buffer.concat(parts);
			parts.push(Buffer.from(chunk.subarray(0, count)));
			size += count;
		}
		throw tooLarge$1(typeof file === "number" ? "the input" : file, maxBytes);
	} finally {
		if (descriptor !== file) closeSync(descriptor);
	}
}
async function* bounded(source, what, maxBytes) {
	let size = 0;
	for await (const chunk of source) {
		size += chunk.length;
		if (size > maxBytes) throw tooLarge$1(what, maxBytes);
		yield chunk;
	}
}
async function readBounded(source, what, maxBytes = MAX_FILE_BYTES) {
	const chunks = [];
	for await (const chunk of bounded(source, what, maxBytes)) chunks.push(chunk);
	return Buffer.concat(chunks);
}
// src/net/write-file.ts
const PRIVATE = 384;
const CANNOT_SYNC = [
	"EACCES",
	"EPERM",
	"EISDIR",
	"EINVAL",
	"ENOTSUP"
];
const temporaryFor = (path) => `${path}.${randomBytes(4).toString("hex")}.tmp`;
function writeWholeSync(path, content, { isTransient, like } = {}) {
	const temporary = temporaryFor(path);
	const file = fs.openSync(temporary, "wx", PRIVATE);
	try {
		fs.writeFileSync(file, content);
		fs.fchmodSync(file, like?.mode ?? PRIVATE);
		if (like !== void 0) fs.fchownSync(file, like.uid, like.gid);
		if (!isTransient) fs.fsyncSync(file);
		fs.renameSync(temporary, path);
	} finally {
		fs.closeSync(file);
		fs.rmSync(temporary, { force: true });
	}
	if (!isTransient) flushSync(dirname(path));
}
function flushSync(path) {
	let file;
	try {
		file = fs.openSync(path, "r");
		fs.fsyncSync(file);
	} catch (error) {
		if (!CANNOT_SYNC.includes(codeOf(error))) throw error;
	} finally {
		if (file !== void 0) fs.closeSync(file);
	}
}
// src/client/make-folder.ts
function makeFolder(path) {
	const missing = [];
	for (let at = resolve(path); !isFolder(at); at = dirname(at)) missing.unshift(at);
	for (const folder of missing) makeOne(folder);
}
const isFolder = (path) => path === dirname(path) || statOf(path)?.isDirectory() === true;
const INACCESSIBLE = new Set([
	"EACCES",
	"ENOTDIR",
	"ELOOP",
	"ENAMETOOLONG"
]);
function statOf(path) {
	try {
		return statSync(path, { throwIfNoEntry: false });
	} catch (error) {
		if (INACCESSIBLE.has(codeOf(error))) return void 0;
		throw error;
	}
}
function makeOne(folder) {
	try {
		mkdirSync(folder, { mode: 448 });
	} catch (error) {
		if (codeOf(error) !== "EEXIST" || statOf(folder)?.isDirectory() !== true) throw error;
	}
	flushSync(dirname(folder));
}
// src/client/save-file.ts
const WRITE_FIX = "choose a writable location: kubeconfigs go under HOME or to --kubeconfig, settings under XDG_CONFIG_HOME or HOME";
function writing(what, action) {
	try {
		return action();
	} catch (cause) {
		if (cause instanceof KobeError || !(cause instanceof Error)) throw cause;
		const fix = ["ENOSPC", "EDQUOT"].includes(codeOf(cause)) ? "free some disk space and try again" : WRITE_FIX;
		throw new KobeError("file", `cannot write ${what}`, {
			why: cause.message,
			fix,
			cause
		});
	}
}
function contentOf(path) {
	try {
		return fs.statSync(path).isFile() ? readBoundedFile(path) : void 0;
	} catch (error) {
		if (isTooLarge(error)) throw new KobeError("config", error.message, { fix: "check that it is the right file" });
		if (["ENOENT", "ENOTDIR"].includes(codeOf(error))) return void 0;
		throw error;
	}
}
function writePrivate(path, content, options) {
	writing(path, () => createFile(path, content, options));
}
function createFile(path, content, options) {
	makeFolder(dirname(path));
	writeWholeSync(path, content, options);
}
// src/base/error-message.ts
function errorMessage(error) {
	return error instanceof Error ? error.message : String(error);
}
// src/base/unbracketed.ts
const unbracketed = (hostname) => hostname.replace(/^\[|\]$/g, "");
// src/net/in-range.ts
function inRange(address, range) {
	const [family, maxBits] = isIP(address) === 4 ? ["ipv4", 32] : ["ipv6", 128];
	const [, network = range, bits = maxBits] = /^(.+)\/(\d+)$/.exec(range) ?? [];
	if (isIP(network) === 0 || isIP(network) !== isIP(address) || Number(bits) > maxBits) return false;
	const list = new BlockList();
	list.addSubnet(network, Number(bits), family);
	return list.check(address, family);
}
// src/net/node-http.ts
const nodeHttp = process.getBuiltinModule("node:http");
// src/base/once.ts
function once(make) {
	let made;
	return () => {
		made ??= { value: make() };
		return made.value;
	};
}
// src/net/system-ca.ts
var system_ca_exports = __exportAll({ systemCertificates: () => systemCertificates });
var systemCertificates;
var init_system_ca = __esmMin((() => {
	systemCertificates = once(() => [...new Set([...getCACertificates(), ...getCACertificates("system")])]);
}));
// src/net/proxy.ts
var ProxyError = class extends Error {
	name = "ProxyError";
};
const LOOPBACK = [
	"localhost",
	"127.0.0.0/8",
	"::1"
];
const isLoopback = (url) => LOOPBACK.some((entry) => matches(entry, url));
function proxyFor(url, env, schemes = ["http", "https"]) {
	const read = (name) => env[name] || env[name.toLowerCase()];
	const variable = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
	const value = read(variable);
	if (!value) return void 0;
	const exceptions = read("NO_PROXY")?.match(/[^\s,]+/g) ?? [];
	if (isLoopback(url) || exceptions.some((entry) => matches(entry.toLowerCase(), url))) return void 0;
	const proxy = URL.parse(value.includes("://") ? value : `http://${value}`);
	if (proxy !== null && schemes.includes(proxy.protocol.slice(0, -1))) return proxy;
	throw new ProxyError(`${variable} is not an ${schemes.map((scheme) => `${scheme}://`).join(" or ")} URL`);
}
const hostOf = (url) => unbracketed(url.hostname);
const portOf = (url) => url.port || (url.protocol === "https:" ? "443" : "80");
function matches(entry, url) {
	if (entry === "*") return true;
	const [, name = entry, port] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
	if (port !== void 0 && port !== portOf(url)) return false;
	const host = hostOf(url);
	if (isIP(host) !== 0) return inRange(host, name);
	const domain = name.replace(/^\*\./, ".");
	return host === domain || host.endsWith(domain.startsWith(".") ? domain : `.${domain}`);
}
function proxyHeaders({ username, password }) {
	if (username === "") return {};
	return { "proxy-authorization": `Basic ${Buffer.from(decodeURIComponent(`${username}:${password}`)).toString("base64")}` };
}
const TUNNEL_TIMEOUT_MS = 3e4;
async function openTunnel(proxy, url, signal) {
	const secure = proxy.protocol === "https:";
	const send = secure ? (await import("node:https")).request : nodeHttp.request;
	const ca = secure ? (await Promise.resolve().then(() => (init_system_ca(), system_ca_exports))).systemCertificates() : void 0;
	const path = `${url.hostname}:${portOf(url)}`;
	const options = {
		method: "CONNECT",
		path,
		headers: {
			host: path,
			...proxyHeaders(proxy)
		},
		signal,
		ca,
		servername: isIP(hostOf(proxy)) === 0 ? proxy.hostname : "",
		agent: false,
		timeout: TUNNEL_TIMEOUT_MS
	};
	return await new Promise((resolve, reject) => {
		const request = send(proxy.origin, options);
		request.on("timeout", () => request.destroy(new Error("timed out")));
		request.on("error", (cause) => reject(new ProxyError(`cannot reach proxy ${proxy.origin}: ${cause.message}`, { cause })));
		request.on("connect", ({ statusCode, statusMessage }, socket) => {
			if (statusCode === 200) return resolve(socket.setTimeout(0));
			socket.destroy();
			reject(new ProxyError(`proxy ${proxy.origin} refused the connection: ${statusCode} ${statusMessage}`));
		});
		request.end();
	});
}
async function secureTunnel(socket, options, signal) {
	const { connect } = process.getBuiltinModule("node:tls");
	const secure = connect({
		...options,
		socket
	});
	const timer = setTimeout(() => secure.destroy(new Error("the TLS handshake timed out")), TUNNEL_TIMEOUT_MS);
	try {
		await once$1(secure, "secureConnect", { signal });
		return secure;
	} catch (error) {
		secure.destroy();
		throw error;
	} finally {
		clearTimeout(timer);
	}
}
const POOL = {
	keepAlive: true,
	timeout: 5e3
};
const plainAgent = once(() => new nodeHttp.Agent(POOL));
const secureAgent = once(async () => new (await (import("node:https"))).Agent(POOL));
const systemTrust = once(async () => {
	const { systemCertificates } = await Promise.resolve().then(() => (init_system_ca(), system_ca_exports));
	return { secureContext: (await import("node:tls")).createSecureContext({ ca: systemCertificates() }) };
});
async function openRequest(url, options, ca) {
	if (url.protocol === "http:") return await openPlain(url, options, proxyFor(url, processEnv()));
	const { request } = await import("node:https");
	return request(url, {
		...options,
		...await tlsOptions(url, ca, options.signal)
	});
}
async function tlsOptions(url, ca, signal) {
	const proxy = proxyFor(url, processEnv());
	const trust = ca === void 0 ? await systemTrust() : {
		ca,
		allowPartialTrustChain: true
	};
	if (proxy === void 0) return {
		...trust,
		agent: await secureAgent()
	};
	const socket = await openTunnel(proxy, url, signal);
	const host = hostOf(url);
	const options = {
		...trust,
		host,
		servername: isIP(host) === 0 ? host : ""
	};
	const createConnection = (_, done) => {
		secureTunnel(socket, options, signal).then((secure) => done(null, secure), done);
	};
	return {
		defaultPort: 443,
		createConnection
	};
}
async function openPlain(url, options, proxy) {
	if (proxy === void 0) return nodeHttp.request(url, {
		...options,
		agent: plainAgent()
	});
	if (proxy.protocol === "https:") {
		const socket = await openTunnel(proxy, url, options.signal);
		return nodeHttp.request(url, {
			...options,
			createConnection: () => socket
		});
	}
	const headers = {
		...options.headers,
		host: url.host,
		...proxyHeaders(proxy)
	};
	return nodeHttp.request(proxy.origin, {
		...options,
		path: url.href,
		headers,
		agent: plainAgent()
	});
}
// src/client/transport.ts
const ANSWER_TIMEOUT_MS = 9e4;
const CONNECT_TIMEOUT_MS = 1e4;
const MAX_ANSWER_BYTES = 67108864;
const exchange = (target, request) => transfer(target, request, (incoming) => readAnswer(incoming, request.maxResponseBytes));
const exchangeStream = (target, request, onText) => transfer(target, request, (incoming) => readPieces(incoming, onText));
async function transfer(target, request, read) {
	const { method, path } = request;
	const body = request.body === void 0 || Buffer.isBuffer(request.body) ? request.body : Buffer.from(JSON.stringify(request.body));
	const credentials = target.token === void 0 ? target.credentials : void 0;
	if (credentials === void 0) return await send(target, request, body, read);
	const sendWith = (authorization) => send(target, {
		...request,
		headers: {
			...request.headers,
			authorization
		}
	}, body, read);
	const first = await credentials.authorize({
		method,
		path,
		body
	});
	const response = await sendWith(first);
	if (response.status !== 401 || !await credentials.renew?.(first)) return response;
	return await sendWith(await credentials.authorize({
		method,
		path,
		body
	}));
}
async function send(target, request, payload, read) {
	request.signal?.throwIfAborted();
	const url = new URL(request.path.replace(/^\/+/, ""), target.endpoint.replace(/\/*$/, "/"));
	const { method, signal, timeoutMs = ANSWER_TIMEOUT_MS } = request;
	const headers = {
		...headersOf(target, payload),
		...request.headers
	};
	const connectMs = Math.min(timeoutMs, CONNECT_TIMEOUT_MS);
	try {
		const outgoing = await openRequest(url, {
			method,
			headers,
			signal,
			timeout: connectMs
		}, target.ca);
		return await new Promise((resolve, reject) => {
			outgoing.on("response", (incoming) => {
				read(incoming).then(resolve, reject);
			});
			outgoing.setTimeout(timeoutMs, () => {
				const connected = outgoing.socket?.connecting !== true;
				const ms = connected ? timeoutMs : connectMs;
				outgoing.destroy(Object.assign(new Error(`no response within ${ms / 1e3} s`), {
					code: "ETIMEDOUT",
					connected
				}));
			});
			outgoing.on("error", reject);
			outgoing.end(payload);
		});
	} catch (error) {
		request.signal?.throwIfAborted();
		throw unreachable(target, error);
	}
}
async function readAnswer(incoming, maxBytes = MAX_ANSWER_BYTES) {
	const body = await readBounded(incoming, "the response", maxBytes);
	return {
		...headOf(incoming),
		body: parse(body.toString("utf8"))
	};
}
async function readPieces(incoming, onText) {
	const head = headOf(incoming);
	if (head.status >= 300) return await readAnswer(incoming);
	incoming.setEncoding("utf8");
	for await (const text of incoming) onText(text);
	return {
		...head,
		body: void 0
	};
}
const headOf = ({ statusCode = 0, headers }) => ({
	status: statusCode,
	headers
});
function headersOf(target, payload) {
	return {
		accept: "application/json",
		...target.token === void 0 ? {} : { authorization: `Bearer ${target.token}` },
		...payload === void 0 ? {} : {
			"content-type": "application/json",
			"content-length": payload.length
		}
	};
}
function parse(text) {
	if (text === "") return void 0;
	try {
		return JSON.parse(text);
	} catch {
		return text;
	}
}
function unreachable(target, error) {
	return new KobeError("unreachable", `cannot reach Kobe at ${target.endpoint}`, {
		why: `${textOf(error, codeOf(error))} (endpoint from ${target.source})`,
		fix: fixFor$1(target, error),
		cause: error
	});
}
const PASS_THE_CA = "pass the CA of the server with --ca or KOBE_CA; a self-issued one is tls/ca.crt in its state directory";
const CHECK_SCHEME = "wrong protocol for this port: check http:// or https:// in the endpoint";
const RENEW = "renew the certificate of the server, or of the CA given with --ca";
const CHECK_NETWORK = "check the network path to the endpoint, and that the operator runs";
const FIX_BY_CODE = {
	DEPTH_ZERO_SELF_SIGNED_CERT: PASS_THE_CA,
	SELF_SIGNED_CERT_IN_CHAIN: PASS_THE_CA,
	UNABLE_TO_VERIFY_LEAF_SIGNATURE: PASS_THE_CA,
	UNABLE_TO_GET_ISSUER_CERT: PASS_THE_CA,
	UNABLE_TO_GET_ISSUER_CERT_LOCALLY: PASS_THE_CA,
	CERT_SIGNATURE_FAILURE: PASS_THE_CA,
	CERT_HAS_EXPIRED: RENEW,
	CERT_NOT_YET_VALID: "compare the clocks of this machine and of the server",
	ERR_TLS_CERT_ALTNAME_INVALID: "use a host name that the certificate covers, or start the server with this --public-url",
	EPROTO: CHECK_SCHEME,
	HPE_INVALID_CONSTANT: CHECK_SCHEME,
	ENOTFOUND: "check the host name in the endpoint"
};
const isMisconfigured = ({ cause }) => codeOf(cause) in FIX_BY_CODE;
function wasSent(error) {
	const { cause } = error;
	return !(cause instanceof ProxyError || isRecord(cause) && cause["connected"] === false || isMisconfigured(error) || ["ECONNREFUSED", "EAI_AGAIN"].includes(codeOf(cause)));
}
function fixFor$1({ endpoint, name }, error) {
	if (error instanceof ProxyError) return "check HTTPS_PROXY, HTTP_PROXY and NO_PROXY";
	const code = codeOf(error);
	if (!(name === void 0 && isLoopback(new URL(endpoint))) || code === "ETIMEDOUT") return FIX_BY_CODE[code] ?? CHECK_NETWORK;
	if (code === "CERT_HAS_EXPIRED") return `${RENEW}; \`kobe up\` renews its own when it is restarted`;
	if (["ECONNRESET", "EPIPE"].includes(code)) return "check the log of the server, and of any proxy in front of it";
	return FIX_BY_CODE[code] ?? "start it with `kobe up` (`npm start` in a clone), or set --endpoint or KOBE_ENDPOINT";
}
function textOf(error, code) {
	if (error instanceof AggregateError && error.errors.length > 0) return textOf(error.errors[0], code);
	const text = errorMessage(error);
	return text === "" ? code : text;
}
// src/base/control-characters.ts
const CONTROLS = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]+/gu;
const printable = (text) => text.replace(CONTROLS, " ");
// action/runner.ts
const explain = ({ message, why, fix }) => [
	message,
	why && `why: ${why}`,
	fix && `fix: ${fix}`
].filter(Boolean).join("; ");
const logLine = (text) => `kobe: ${printable(text).replaceAll("##[", "## [")}`;
const isOn = (runner, name) => (runner.input(name)?.toLowerCase() ?? "false") !== "false";
// action/github.ts
const TOKEN_REUSE_MS = 12e4;
function command$1(name, value) {
	const escaped = value.replace(/[%\r\n]/g, encodeURIComponent);
	process.stdout.write(`::${name}::${escaped}\n`);
}
const jobFolders = (env) => (env["KOBE_ACTION_FOLDERS"] ?? "").split("\n").filter(existsSync);
function githubRunner(env) {
	const input = (name) => env[`INPUT_${name.toUpperCase()}`]?.trim() || void 0;
	const append = (file, text) => appendFileSync(env[file] ?? "", text);
	const assign = (file, values) => {
		const end = randomUUID();
		for (const [name, value] of Object.entries(values)) append(file, `${name}<<${end}\n${value}\n${end}\n`);
	};
	const folders = jobFolders(env);
	const own = env["STATE_folder"] || void 0;
	return {
		input,
		credentials: (audience = "kobe") => jobCredentials(env, audience),
		reportDir: void 0,
		hasIdToken: Boolean(env["ACTIONS_ID_TOKEN_REQUEST_URL"]),
		jobPid: workerPid(),
		metadata: {
			run: `${env["GITHUB_SERVER_URL"]}/${env["GITHUB_REPOSITORY"]}/actions/runs/${env["GITHUB_RUN_ID"]}`,
			job: jobName(env["GITHUB_JOB"] ?? "", parseJson(input("matrix") ?? "")),
			commit: env["GITHUB_SHA"] ?? ""
		},
		savedFolder: own === void 0 || existsSync(own) ? own : folders.at(-1) ?? own,
		temporaryFolder: env["RUNNER_TEMP"],
		saveFolder(folder) {
			assign("GITHUB_STATE", { folder });
			assign("GITHUB_ENV", { KOBE_ACTION_FOLDERS: [...folders, folder].join("\n") });
		},
		mask: (secret) => command$1("add-mask", secret),
		publish(_folder, { variables, outputs, path }) {
			assign("GITHUB_ENV", variables);
			assign("GITHUB_OUTPUT", outputs);
			if (path !== void 0) append("GITHUB_PATH", `${path}\n`);
		},
		report(level, text) {
			if (level === "info") process.stdout.write(`${logLine(text)}\n`);
			else command$1(level, logLine(text));
		}
	};
}
const workerPid = () => contentOf(`/proc/${process.ppid}/comm`)?.toString() === "Runner.Worker\n" ? process.ppid : void 0;
function jobName(job, matrix) {
	const leaves = (value) => typeof value === "object" ? Object.values(value ?? {}).flatMap(leaves) : [value];
	return isRecord(matrix) ? `${job} (${leaves(matrix).join(", ").slice(0, 100)})` : job;
}
function jobCredentials(env, audience) {
	const address = env["ACTIONS_ID_TOKEN_REQUEST_URL"];
	const token = env["ACTIONS_ID_TOKEN_REQUEST_TOKEN"];
	if (!address || !token) throw new KobeError("config", "the job has no OIDC token", {
		why: "it lacks the permission, or runs for a pull request from a fork",
		fix: "give it `permissions: {id-token: write}`, or set the input `token`"
	});
	const url = new URL(address);
	url.searchParams.set("audience", audience);
	let last;
	return {
		fix: `an AccessPolicy needs GitHub as its issuer, the audience ${audience}, and a rule for this repository`,
		async authorize() {
			if (last === void 0 || Date.now() - last.at > TOKEN_REUSE_MS) last = {
				header: `Bearer ${await requestToken(url, token)}`,
				at: Date.now()
			};
			return last.header;
		},
		async renew() {
			last = void 0;
			return true;
		}
	};
}
async function requestToken(url, token) {
	const fail = (why) => {
		throw new KobeError("unreachable", "cannot get the job's OIDC token from GitHub", {
			why,
			cause: { connected: false }
		});
	};
	const request = {
		method: "GET",
		path: `./${url.pathname.slice(1)}${url.search}`,
		timeoutMs: 15e3
	};
	const target = {
		endpoint: url.origin,
		token,
		source: "ACTIONS_ID_TOKEN_REQUEST_URL"
	};
	const { status, body } = await exchange(target, request).catch((error) => fail(error.why));
	const value = isRecord(body) && typeof body["value"] === "string" ? body["value"] : fail(`it answers ${status}`);
	command$1("add-mask", value);
	return value;
}
// src/base/shell-quoted.ts
function shellQuoted(word) {
	return /^[\w./@:+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
// action/gitlab.ts
function gitlabRunner(env) {
	return {
		input: (name) => env[`KOBE_${name.toUpperCase().replaceAll("-", "_")}`]?.trim() || void 0,
		credentials() {
			const token = env["KOBE_ID_TOKEN"];
			const fix = "an AccessPolicy needs your GitLab as its issuer, the audience kobe, and a rule for this project";
			if (token) return {
				fix,
				authorize: async () => `Bearer ${token}`,
				lastToken: () => token
			};
			throw new KobeError("config", "the job has no ID token", { fix: "declare KOBE_ID_TOKEN under `id_tokens`, or set KOBE_TOKEN" });
		},
		hasIdToken: Boolean(env["KOBE_ID_TOKEN"]),
		jobPid: Number(env["KOBE_JOB_PID"]) || void 0,
		metadata: {
			run: env["CI_JOB_URL"] ?? "",
			job: env["CI_JOB_NAME"] ?? "",
			commit: env["CI_COMMIT_SHA"] ?? ""
		},
		reportDir: resolve(env["CI_PROJECT_DIR"] ?? "", env["KOBE_REPORT_DIR"] || "kobe-report"),
		savedFolder: void 0,
		temporaryFolder: void 0,
		saveFolder: () => void 0,
		mask: () => void 0,
		publish(folder, { variables, path }) {
			const lines = Object.entries(variables).map(([name, value]) => `export ${name}=${shellQuoted(value)}\n`);
			if (path !== void 0) lines.push(`export PATH=${shellQuoted(path)}:"$PATH"\n`);
			writePrivate(join(folder, "variables"), lines.join(""));
		},
		report: (level, text) => process.stderr.write(`${logLine(level === "info" ? text : `${level}: ${text}`)}\n`)
	};
}
// src/api/duration.ts
const UNIT_MS = {
	d: 864e5,
	h: 36e5,
	m: 6e4,
	s: 1e3
};
const WHOLE = /^([0-9]+(\.[0-9]+)?[dhms])+$/;
const MAX_MS = 31536e6;
function parseDuration(text = "") {
	const trimmed = text.trim();
	if (!WHOLE.test(trimmed)) return void 0;
	let total = 0;
	for (const part of trimmed.match(/[0-9.]+[dhms]/g) ?? []) total += Number(part.slice(0, -1)) * (UNIT_MS[part.slice(-1)] ?? 0);
	return total > 0 && total <= MAX_MS ? Math.max(1, Math.round(total / 1e3)) * 1e3 : void 0;
}
// src/base/omit-undefined.ts
function omitUndefined(fields) {
	const defined = {};
	for (const key in fields) {
		const value = fields[key];
		if (value !== void 0) defined[key] = value;
	}
	return defined;
}
// src/client/probe-cluster.ts
const PROBE_TIMEOUT_MS = 5e3;
const ENDED_STATUSES = [
	401,
	409,
	410
];
const DOWN_STATUSES = [
	502,
	503,
	504
];
const targetOf = ({ server, caData, token }) => omitUndefined({
	endpoint: server,
	source: "the kubeconfig",
	token,
	ca: caData && Buffer.from(caData, "base64").toString()
});
async function probeCluster(access) {
	if (!URL.canParse(access.server)) return { state: "unknown" };
	try {
		const request = {
			method: "GET",
			path: "/version",
			timeoutMs: PROBE_TIMEOUT_MS
		};
		return probeOf(await exchange(targetOf(access), request));
	} catch (error) {
		if (!(error instanceof KobeError)) throw error;
		return { state: isRecord(error.cause) && error.cause["connected"] === true ? "down" : "unknown" };
	}
}
function probeOf({ status, body }) {
	const message = isRecord(body) && typeof body["message"] === "string" ? body["message"] : void 0;
	if (ENDED_STATUSES.includes(status)) return {
		state: "ended",
		message
	};
	return {
		state: DOWN_STATUSES.includes(status) ? "down" : "up",
		message
	};
}
// src/base/backoff.ts
const DEFAULT_BACKOFF = {
	baseMs: 5e3,
	multiplier: 2,
	maxMs: 12e4
};
function backoffMs(failures, options = DEFAULT_BACKOFF) {
	const { baseMs, multiplier = 2, maxMs, random } = options;
	if (failures <= 0 || baseMs === 0) return 0;
	const full = Math.min(baseMs * multiplier ** (failures - 1), maxMs);
	return random === void 0 ? full : full * (.5 + random() / 2);
}
// src/client/retry.ts
const systemClock = {
	now: () => performance.now(),
	pause: (ms, options) => setTimeout$1(ms, void 0, options)
};
const DEFAULT_PATIENCE_MS = 3e4;
const OUTAGE_PATIENCE_MS = 75e3;
const ATTEMPT_TIMEOUT_MS = 15e3;
const BRIEF_RETRIES = 4;
const BACKOFF = {
	baseMs: 125,
	maxMs: 2e3
};
const BUSY_REASONS = [
	"admission_busy",
	"conflict_retryable",
	"rate_limited",
	"server_busy",
	"starting"
];
const FINAL_REASONS = [
	"capacity_blocked",
	"cluster_unreachable",
	"operation_not_started",
	"pool_deleting",
	"pool_exhausted",
	"quota_exhausted",
	"receipts_unacknowledged",
	"too_many_clusters"
];
const isBusy = ({ reason = "" }) => BUSY_REASONS.includes(reason);
function isTransient(error) {
	if (!(error instanceof KobeError)) return false;
	const { code, status = 0, reason = "" } = error;
	return code === "unreachable" || isBusy(error) || (status === 429 || status >= 500) && !FINAL_REASONS.includes(reason);
}
function isKnownToPass(error) {
	return ["ETIMEDOUT", "EHOSTUNREACH"].includes(codeOf(error.cause)) || error.fromGateway || isBusy(error) || error.retryAfterSeconds !== void 0;
}
const retryPauseMs = (failures, shortestMs = 0) => Math.max(backoffMs(failures, BACKOFF), shortestMs) * (1 + Math.random() / 2);
const hadNoEffect = (error) => isBusy(error) || !wasSent(error);
async function withRetry(send, options) {
	const nextPauseMs = createSchedule(options.clock, options);
	for (;;) try {
		return await send();
	} catch (error) {
		const pauseMs = isTransient(error) && options.mayRepeat(error) ? nextPauseMs(error) : void 0;
		if (pauseMs === void 0) throw error;
		await options.clock.pause(pauseMs, { signal: options.signal });
	}
}
function createSchedule(clock, options) {
	const { patienceMs = DEFAULT_PATIENCE_MS, maxRetries = Number.POSITIVE_INFINITY } = options;
	const deadline = clock.now() + patienceMs;
	let failures = 0;
	let isPatient = options.expectServer === true;
	return (error) => {
		failures += 1;
		isPatient ||= isKnownToPass(error);
		const leftMs = deadline - clock.now();
		const advisedMs = (error.retryAfterSeconds ?? 0) * 1e3;
		if (failures > maxRetries || leftMs <= advisedMs) return void 0;
		if (!isPatient && (failures > BRIEF_RETRIES || isMisconfigured(error))) return void 0;
		const pauseMs = Math.min(retryPauseMs(failures, advisedMs), leftMs);
		options.onRetry?.(error, pauseMs, !isPatient);
		return pauseMs;
	};
}
function countDown(timeoutMs, clock = systemClock) {
	const startedAt = clock.now();
	return () => timeoutMs === void 0 ? void 0 : Math.max(0, startedAt + timeoutMs - clock.now());
}
// src/base/short-duration.ts
function shortDuration(ms) {
	const seconds = Math.max(0, Math.round(ms / 1e3));
	if (seconds < 60) return `${seconds}s`;
	const minutes = Math.floor(seconds / 60);
	if (minutes < 60) return `${minutes}m`;
	return minutes % 60 === 0 ? `${minutes / 60}h` : `${Math.floor(minutes / 60)}h ${minutes % 60}m`;
}
// src/client/poll.ts
async function poll({ clock = systemClock }, wait) {
	const { signal, timeoutMs = Number.POSITIVE_INFINITY, outageMs = OUTAGE_PATIENCE_MS } = wait;
	const deadline = clock.now() + timeoutMs;
	const leftMs = () => Math.max(0, deadline - clock.now());
	let last;
	const timeout = (outage) => {
		const { message, ...details } = wait.timedOut(last);
		return new KobeError("timeout", message, {
			...details,
			...outage && {
				why: outage.message,
				cause: outage
			}
		});
	};
	for (let expectServer = wait.expectServer;; expectServer = true) {
		const readAt = clock.now();
		const patienceMs = Math.min(leftMs(), outageMs);
		const options = {
			signal,
			patienceMs,
			expectServer,
			leftMs: leftMs(),
			timeoutMs: ATTEMPT_TIMEOUT_MS
		};
		const value = await wait.read(options, leftMs()).catch((error) => {
			if (!isTransient(error)) throw error;
			throw expectServer && patienceMs < outageMs || leftMs() === 0 && wasSent(error) ? timeout(error) : error;
		});
		last = value;
		if (await wait.isDone(value, leftMs())) return value;
		if (leftMs() === 0) throw timeout();
		const restMs = Math.max(0, readAt + wait.intervalMs - clock.now());
		const isLast = wait.isLongPoll === true && restMs >= leftMs();
		await clock.pause(Math.min(restMs, leftMs()), { signal });
		if (isLast) throw timeout();
	}
}
// src/client/wait-for-lease.ts
const ISOLATION_ADVICE = "ask the pool's owner to make the host enforce NetworkPolicies, or to set allowUnisolated";
const ENDED_PHASES = new Set([
	"Released",
	"Expired",
	"Recycling",
	"Quarantined"
]);
const QUEUE_OUTAGE_MS = 18e4;
const STALL_CHECK_INTERVAL_MS = 1e4;
async function waitForLease(api, id, options = {}) {
	const isUsable = (lease) => {
		requireKubeconfigRight(lease);
		return lease.kubeconfig !== void 0;
	};
	return await waitUntil(api, id, options, isUsable);
}
function requireKubeconfigRight({ id, kubeconfig_withheld: why }) {
	if (why === void 0) return;
	throw new KobeError("refused", `you may not use the cluster of ${id}`, {
		why,
		status: 403,
		reason: "leases_forbidden"
	});
}
function waitUntil(api, id, options, isEnough) {
	const { signal, timeoutMs, onWaiting } = options;
	const failIfStalled = createStallCheck(api, options);
	let hasSeenFailure = false;
	let pool;
	return poll(api, {
		signal,
		timeoutMs,
		intervalMs: 1e3,
		expectServer: true,
		outageMs: QUEUE_OUTAGE_MS,
		isLongPoll: true,
		read(retries, leftMs) {
			const seconds = leftMs > 1e3 ? 2 : 1;
			const limits = {
				...retries,
				timeoutMs: seconds * 1e3 + ATTEMPT_TIMEOUT_MS
			};
			return api.call("getLease", {
				params: { id },
				query: { wait: `${seconds}s` }
			}, limits);
		},
		async isDone(lease, leftMs) {
			if (isEnough(lease) && lease.phase === "Bound") return true;
			if (ENDED_PHASES.has(lease.phase)) throw ended(lease);
			hasSeenFailure ||= lease.reason === "Backoff";
			await onWaiting?.(lease);
			pool = await failIfStalled(lease, leftMs) ?? pool;
			return false;
		},
		timedOut: (last) => ({
			message: `${id} was not ready in time`,
			why: last && describeWait(last),
			reason: last?.reason === "Warming" ? whyWarming(pool, hasSeenFailure) : last?.reason,
			fix: `it is still queued: \`kobe wait lease ${id}\` resumes waiting, \`kobe release ${id}\` cancels it`
		})
	});
}
function whyWarming(pool, hasSeenFailure) {
	if (pool?.notice?.reason === "AddonNotStarted") return "AddonNotStarted";
	return hasSeenFailure ? "Backoff" : "Warming";
}
const FIX_THE_POOL = "fix the pool, since waiting longer will not help; `kobe explain pool` shows the details";
const ADVICE_BY_REASON = {
	Backoff: FIX_THE_POOL,
	Paused: FIX_THE_POOL,
	AddonNotStarted: "fix the addon that does not start, since waiting longer will not help; `kobe explain pool` shows the details",
	UpgradeFloor: "raise the pool's maxClusters, lower its upgradePolicy.minReadyDuringUpgrade, or leave out --fresh",
	NotIsolated: ISOLATION_ADVICE,
	HostFull: "make room on the host, or allow a longer wait",
	Quarantined: "release the quarantined members, which `kobe quarantine list` shows",
	QuotaReached: "release one of your leases, or allow a longer wait",
	TeamLimit: "wait for your team's other leases, or have the pool's maxLeasedPerTeam raised",
	NotAllowed: "ask an administrator to check your AccessPolicy"
};
const adviceAfterTimeout = ({ reason = "" }) => ADVICE_BY_REASON[reason] ?? "allow a longer wait, or enlarge the pool";
const templateWarning = ({ id, outdated, warning }) => warning ?? (outdated && `the cluster of ${id} is outdated: ${outdated}`);
function createStallCheck(api, { signal, timeoutMs }) {
	let lastCause;
	let dueAt = 0;
	let first;
	return async (lease, leftMs) => {
		const cause = `${lease.reason} ${lease.message}`;
		if (lease.phase !== "Pending" || cause === lastCause && performance.now() < dueAt) return void 0;
		lastCause = cause;
		dueAt = performance.now() + STALL_CHECK_INTERVAL_MS;
		const limits = {
			signal,
			leftMs,
			timeoutMs: ATTEMPT_TIMEOUT_MS,
			maxRetries: 0
		};
		const pool = await api.call("getPool", { params: { name: lease.profile } }, limits).catch(ignoreError());
		if (pool === void 0) return void 0;
		first ??= pool;
		const stall = stallOf(lease, first, pool, Math.min(leftMs, timeoutMs ?? 0));
		if (stall !== void 0) throw stalledPoolError(pool, stall);
		return pool;
	};
}
function stallOf(lease, first, pool, patienceMs) {
	if (stallBlocksLease(pool, lease)) return pool.stalled;
	const message = lease.reason === "Backoff" ? lastingFailure(first, pool) : void 0;
	return message === void 0 || mayAwaitAttempt(first, pool, patienceMs) ? void 0 : {
		reason: "CreateFailed",
		message
	};
}
const lastingFailure = (first, pool) => pool.failing ?? (first.phase === "Failing" && pool.phase === "Failing" ? pool.backoff?.lastFailure : void 0);
function mayAwaitAttempt(first, { backoff }, leftMs) {
	if (leftMs === 0 || backoff === void 0 || backoff.failures > (first.backoff?.failures ?? 0)) return false;
	return Date.parse(backoff.nextAttemptAt ?? "") < Date.now() + leftMs;
}
function stalledPoolError(pool, { reason, message }) {
	const state = reason === "TemplateFailed" ? "has a template that does not work" : `is stalled: ${reason}`;
	return new KobeError("stalled", `pool ${pool.name} ${state}`, {
		why: message,
		fix: adviceForStall({
			...pool,
			reason
		})
	});
}
const ADVICE_BY_STALL = {
	FloorNeverSatisfied: "change the pool's upgradePolicy or maxClusters as described; the upgrade then goes on",
	CrdOutdated: "apply deploy/crds of the operator's release",
	NotIsolated: ISOLATION_ADVICE,
	RecyclingStuck: "fix what keeps those members from being removed, or raise maxClusters"
};
function adviceForStall({ name, undoTo, pinned, reason = "" }) {
	const advice = ADVICE_BY_STALL[reason];
	if (advice !== void 0) return advice;
	return undoTo === void 0 ? `fix the pool and try again; \`kobe explain pool ${name}\` shows the details` : `run \`kobe pool undo ${name}${pinned ? ` --to ${undoTo}` : ""}\` to return to revision ${undoTo}, or correct the template`;
}
function stallBlocksLease({ stalled, ready }, { reason }) {
	if (stalled === void 0) return false;
	return reason === "UpgradeFloor" || reason === "Paused" || reason === stalled.reason || ready === 0 && stalled.reason !== "FloorNeverSatisfied";
}
function describeWait(lease) {
	const place = lease.queue_position ? `place ${lease.queue_position} in the queue` : "waiting";
	const because = [lease.reason, lease.message].filter(Boolean).join(": ");
	const estimate = lease.estimate_seconds === void 0 ? "" : `about ${shortDuration(lease.estimate_seconds * 1e3)}`;
	return [
		`${lease.id}: ${place}`,
		because,
		estimate,
		describeDeadline(lease)
	].filter(Boolean).join(" - ");
}
function describeDeadline({ queue_timeout_seconds: left, estimate_seconds: estimate = 0 }) {
	if (left === void 0) return "";
	const warning = estimate > left ? ", probably before a cluster is free" : "";
	return `the queue times out in ${shortDuration(left * 1e3)}${warning}`;
}
function ended(lease) {
	return new KobeError("ended", `${lease.id} ended before it was ready: ${lease.phase}`, {
		why: lease.message,
		reason: lease.reason,
		fix: "check the pool with `kobe pools`, then try again"
	});
}
// src/client/keep-alive.ts
const BEATS_PER_TIMEOUT = 4;
const MIN_PAUSE_MS = 500;
const RETRY_MS = 1e3;
const MIN_MARGIN_MS = 5e3;
const ENDED_REASONS = new Set([
	"lease_not_found",
	"lease_ended",
	"lease_not_bound"
]);
const READ_INTERVAL_MS = 5e3;
const READS_PER_PROBE = 6;
const VERDICT_TIMEOUT_MS = 15e3;
const SILENT = "its API server does not respond";
const cutOf = ({ conditions }) => conditions?.find(({ type }) => type === "SessionCut");
function keepAlive(api, lease, options) {
	const keeper = new LeaseKeeper(api, lease, options);
	keeper.start();
	return keeper;
}
var LeaseKeeper = class {
	expiresAt;
	#api;
	#clock;
	#lease;
	#options;
	#ended = new AbortController();
	#stopped = new AbortController();
	#extendBy;
	#isFailing = false;
	#isDown = false;
	#cut;
	#lostResult;
	constructor(api, lease, options) {
		this.#api = api;
		this.#clock = api.clock ?? systemClock;
		this.#lease = lease;
		this.#options = options;
		this.expiresAt = lease.expires_at;
		this.#cut = cutOf(lease);
		this.#extendBy = options.extend === false ? void 0 : lease.ttl;
	}
	get signal() {
		return this.#ended.signal;
	}
	start() {
		this.#run().catch(this.#ignoreIfStopped);
	}
	stop() {
		this.#stopped.abort();
	}
	async check() {
		const deadline = this.#clock.now() + VERDICT_TIMEOUT_MS;
		for (;;) {
			this.signal.throwIfAborted();
			const outage = await this.#observe(true);
			this.signal.throwIfAborted();
			if (this.#lostResult !== void 0) throw this.#lostResult;
			if (outage === void 0) return;
			if (this.#clock.now() > deadline) throw this.#notReady("ended", outage);
			await this.#clock.pause(MIN_PAUSE_MS, {});
		}
	}
	async #run() {
		const clock = this.#clock;
		let readAt = clock.now() + READ_INTERVAL_MS;
		let renewAt = clock.now() + this.#renewalPauseMs();
		let reads = 0;
		for (;;) {
			const dueAt = Math.min(readAt, renewAt);
			await clock.pause(Math.max(0, dueAt - clock.now()), {
				signal: this.#stopped.signal,
				ref: false
			});
			if (dueAt === readAt) {
				readAt = clock.now() + READ_INTERVAL_MS;
				this.#observe(this.#isDown || ++reads % READS_PER_PROBE === 0).catch(this.#ignoreIfStopped);
			} else {
				await this.#renew().catch((error) => this.#fail(error));
				renewAt = clock.now() + this.#renewalPauseMs();
			}
		}
	}
	#ignoreIfStopped = (error) => {
		if (!this.#stopped.signal.aborted) throw error;
	};
	#renewalPauseMs() {
		const beatMs = this.#options.idleTimeoutMs / BEATS_PER_TIMEOUT;
		if (this.#isFailing) return Math.min(RETRY_MS, beatMs);
		return Math.max(MIN_PAUSE_MS, Math.min(beatMs, this.#untilExtensionMs()));
	}
	#untilExtensionMs() {
		if (this.#extendBy === void 0 || this.expiresAt === void 0) return Number.POSITIVE_INFINITY;
		const marginMs = Math.max(MIN_MARGIN_MS, (parseDuration(this.#extendBy) ?? 0) / 5);
		return Date.parse(this.expiresAt) - marginMs - Date.now();
	}
	async #renew() {
		const params = { id: this.#lease.id };
		const timeoutMs = Math.min(this.#options.idleTimeoutMs / BEATS_PER_TIMEOUT + 5e3, ATTEMPT_TIMEOUT_MS);
		const limits = {
			signal: this.#stopped.signal,
			timeoutMs,
			maxRetries: 0
		};
		this.expiresAt = (await this.#api.call("heartbeatLease", { params }, limits)).expires_at ?? this.expiresAt;
		if (this.#extendBy !== void 0 && this.#untilExtensionMs() <= 0) await this.#extend(this.#extendBy);
		this.#isFailing = false;
	}
	async #extend(ttl) {
		try {
			const body = {
				extend_ttl: ttl,
				idempotencyKey: `keep-alive ${this.expiresAt}`
			};
			const input = {
				params: { id: this.#lease.id },
				body
			};
			const limits = {
				signal: this.#stopped.signal,
				timeoutMs: ATTEMPT_TIMEOUT_MS,
				maxRetries: 0
			};
			this.expiresAt = (await this.#api.call("extendLease", input, limits)).expires_at;
			this.#options.onExtended?.(this.expiresAt);
		} catch (error) {
			if (!(error instanceof KobeError && (error.status === 400 || error.status === 403)) || ENDED_REASONS.has(error.reason)) throw error;
			this.#extendBy = void 0;
			this.#options.onTrouble?.(error);
		}
	}
	#fail(error) {
		if (this.#stopped.signal.aborted) return;
		const known = error instanceof KobeError ? error : new KobeError("unreachable", String(error), { cause: error });
		if (ENDED_REASONS.has(known.reason)) this.#end(known);
		else if (!this.#isFailing) this.#options.onTrouble?.(known);
		this.#isFailing = true;
	}
	#end({ why, reason = "lease_ended", status }) {
		if (this.#stopped.signal.aborted) return;
		this.stop();
		const cause = reason === "lease_not_found" ? "it was released, or it ended a while ago" : why;
		const error = new KobeError("ended", `${this.#lease.id} has ended`, {
			why: cause,
			reason,
			status
		});
		this.#ended.abort(error);
		this.#options.onEnded?.(error);
	}
	#notReady(code, outage) {
		return new KobeError(code, `the cluster of ${this.#lease.id} is not ready`, { ...outage });
	}
	async #observe(withProbe) {
		const outage = await this.#findOutage(withProbe);
		if (outage !== void 0 && !this.#isDown && !this.#stopped.signal.aborted) this.#options.onTrouble?.(this.#notReady("unreachable", outage));
		this.#isDown = outage !== void 0;
		return outage;
	}
	async #findOutage(withProbe) {
		const probe = () => probeCluster(accessOf(this.#lease));
		const limits = {
			signal: this.#stopped.signal,
			timeoutMs: PROBE_TIMEOUT_MS,
			maxRetries: 0
		};
		const [now, probed] = await Promise.all([this.#api.call("getLease", { params: { id: this.#lease.id } }, limits).catch((error) => error instanceof KobeError ? error : this.#ignoreIfStopped(error)), withProbe ? probe() : void 0]);
		if (now === void 0) return void 0;
		if (now instanceof KobeError) {
			if (now.reason === "lease_not_found") this.#end(now);
			return now.status === 401 || now.status === 403 ? this.#byProbeAlone(probed ?? await probe()) : void 0;
		}
		if (ENDED_PHASES.has(now.phase)) this.#end({ why: now.message });
		this.#noticeCut(cutOf(now));
		return outageOf(now, probed);
	}
	#noticeCut(cut) {
		if (cut === void 0 || cut.message === this.#cut?.message) return;
		this.#cut = cut;
		const error = new KobeError("ended", `a session of ${this.#lease.id} was cut`, {
			why: cut.message,
			reason: cut.reason,
			fix: "run the job again; the chart's shutdownTimeoutSeconds gives sessions more time"
		});
		if (cut.reason === "ExitCodeLost") this.#lostResult = error;
		this.#options.onTrouble?.(new KobeError("unreachable", error.message, { ...error }));
	}
	#byProbeAlone({ state, message }) {
		if (state === "ended") this.#end({ why: message });
		return state === "down" ? {
			why: message ?? SILENT,
			reason: void 0
		} : void 0;
	}
};
function outageOf({ ready, message, reason }, probed) {
	return (probed === void 0 ? ready === false : probed.state === "down" || probed.state === "ended") ? {
		why: ready === false ? message : probed?.message ?? SILENT,
		reason
	} : void 0;
}
function accessOf({ kubeconfig }) {
	const field = (name) => new RegExp(` ${name}: "?([^"\\s]+)`).exec(kubeconfig)?.[1];
	return {
		server: field("server") ?? "",
		caData: field("certificate-authority-data"),
		token: field("token") ?? ""
	};
}
// src/api/node-api.ts
const NODE_API_GROUP = "nodes.kobe.kunobi.ninja";
const root = `/apis/${NODE_API_GROUP}/v1`;
const NODE_API = {
	root,
	machines: `${root}/kobemachines`,
	health: `${root}/workers-running`,
	logs: `${root}/logs`,
	isolatedPods: `${root}/isolated-pods`,
	report: `${root}/report`,
	drills: `${root}/drills`
};
const LOG_CUT = "earlier lines are left out";
// src/base/builtin-group.ts
const GROUPS = new Set("admissionregistration apiextensions apiregistration authentication authorization certificates coordination discovery events flowcontrol.apiserver internal.apiserver networking node rbac.authorization resource scheduling storage storagemigration".split(" ").map((name) => `${name}.k8s.io`));
const isBuiltinGroup = (group) => !group.includes(".") || GROUPS.has(group);
// src/base/plural.ts
function plural(count, one, many = `${one}s`) {
	return `${count} ${count === 1 ? one : many}`;
}
// src/diagnostics/bundle.ts
const MAX_ITEMS = 500;
const PAGE = {
	firstItems: 10,
	mostItems: 100,
	smallBytes: 262144
};
const MAX_OMISSIONS = 300;
const SHRINK_FACTOR = 10;
var Bundle = class {
	bytes = 0;
	#guest;
	#limits;
	#omitted = new Set();
	#isUnreachable = false;
	constructor(guest, limits) {
		this.#guest = guest;
		this.#limits = limits;
	}
	get omitted() {
		return [...this.#omitted];
	}
	omit(what, why) {
		this.#omitted.add(this.#omitted.size < MAX_OMISSIONS ? `${what}: ${why}` : "more than is listed here");
	}
	reserve(what, bytes, maxBytes = this.#limits.maxBytes) {
		const fits = this.bytes + bytes <= maxBytes;
		if (fits) this.bytes += bytes;
		else this.omit(what, `the bundle has reached ${maxBytes} bytes`);
		return fits;
	}
	async read(what, pathFor, count = 1) {
		const { body, failure } = await this.#request(pathFor(count));
		if (failure === "TooLarge" && count > 1) return await this.read(what, pathFor, Math.ceil(count / SHRINK_FACTOR));
		if (failure !== void 0) this.omit(what, failure === "TooLarge" ? "the response is too large" : failure);
		if (failure === "Unreachable") this.#isUnreachable = (await this.#request("/version")).failure !== void 0;
		return {
			body,
			count
		};
	}
	async list(what, path, redact, maxBytes) {
		const kept = [];
		for await (const object of this.#objects(what, path)) {
			try {
				const bytes = sizeOf({
					...object,
					metadata: {
						...object.metadata,
						managedFields: void 0
					}
				});
				if (!this.reserve(what, bytes, maxBytes)) break;
				const redacted = redact(object);
				if (!this.reserve(what, Math.max(0, sizeOf(redacted) - bytes), maxBytes)) break;
				kept.push(redacted);
			} catch (error) {
				if (!(error instanceof RangeError)) throw error;
				this.omit(what, "an object is nested too deeply");
			}
			await setImmediate$1();
		}
		return kept;
	}
	async *#objects(what, path) {
		let left = MAX_ITEMS;
		let pageItems = PAGE.firstItems;
		let next = "";
		while (left > 0) {
			const { body, count } = await this.read(what, (limit) => `${path}limit=${limit}${next}`, pageItems);
			const page = body ?? {};
			const { items, token } = {
				items: page.items ?? [],
				token: page.metadata?.continue
			};
			const before = this.bytes;
			yield* items.slice(0, left);
			if (!token && items.length <= left) return;
			left -= items.length;
			pageItems = this.bytes - before < PAGE.smallBytes ? Math.min(count * SHRINK_FACTOR, PAGE.mostItems) : count;
			next = `&continue=${encodeURIComponent(String(token))}`;
		}
		this.omit(what, `only the first ${MAX_ITEMS}`);
	}
	async #request(path) {
		const { deadline } = this.#limits;
		const late = { failure: "the time was over" };
		if (this.#isUnreachable) return { failure: "the cluster does not answer" };
		if (deadline.aborted) return late;
		return await this.#guest(path).catch((error) => deadline.aborted ? late : Promise.reject(error));
	}
};
const sizeOf = (value) => Buffer.byteLength(JSON.stringify(value));
// src/api/last-applied.ts
const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
// src/diagnostics/redact.ts
const LEFT_OUT = "(left out)";
const PLAIN_CREDENTIAL = /(passw(or)?d|passphrase|authorization|cookie|(private|api|access|secret)[-_]?key)s?$/i;
const LIKELY_CREDENTIAL = /(secret|token|credential|kubeconfig|connectionstring)s?$|^(data|stringData|env|values|valuesContent)$/i;
const isCredential = (name) => PLAIN_CREDENTIAL.test(name) || LIKELY_CREDENTIAL.test(name);
const IN_TEXT = [
	/()-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----.*?(?:PRIVATE KEY-----|$)/gs,
	/(:\/\/)(?:[^\s/:]*:(?!\d+\/)\S{1,256}|[^\s/@]+)(?=@)/g,
	/()(?<!\S)\S+(?=@(?:tcp|unix)\()/g,
	/((?:passw(?:or)?d|token|secret|(?:api|access|secret)[-_]?key)=)[^\s&;]+/gi,
	/((?:passw(?:or)?d|token|(?:api|access|secret)[-_]?key)\\?": ?\\?")[^"\\]+/gi,
	/(authorization(?:\\?["']?[:=] {0,8}|\s{1,8}(?=["']|basic ))\[?\\?["']?)(?:[\w-]{1,20} )?[^\s"'\\]+/gi,
	/(\bBearer )(?!token\b|realm=)[\w.~+/=-]+/g,
	/()(?<![\w-])eyJ[\w-]+\.eyJ[\w-]+\.[\w-]*/g
];
const SUSPECT = /@|key|passw|token|secret|authorization|bearer|eyJ/i;
const redactText = (text) => SUSPECT.test(text) ? IN_TEXT.reduce((rest, pattern) => rest.replace(pattern, `$1${LEFT_OUT}`), text) : text;
function redactAnnotations(annotations) {
	const kept = Object.entries(annotations).filter(([key]) => key !== LAST_APPLIED);
	const isHidden = (key, value) => isCredential(key) || /^\s*[[{]/.test(String(value));
	return Object.fromEntries(kept.map(([key, value]) => [key, isHidden(key, value) ? LEFT_OUT : withoutValues(value)]));
}
function redact(object) {
	const { managedFields: _bookkeeping, ...metadata } = object.metadata ?? {};
	return withoutValues({
		...object,
		metadata
	});
}
function withoutValues(value, key = "") {
	if (typeof value === "string") return PLAIN_CREDENTIAL.test(key) ? LEFT_OUT : redactText(value);
	if (Array.isArray(value)) return listWithoutValues(value, key);
	if (!isRecord(value)) return value;
	if (/annotations$/i.test(key)) return redactAnnotations(value);
	return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, withoutValues(part, name)]));
}
function listWithoutValues(list, key) {
	if (/(^env|Env)(s|Vars)?$|^httpHeaders$/.test(key)) return list.map(withoutValue);
	if (key === "args") return list.map(() => LEFT_OUT);
	if (key === "command") return list.map((word, index) => index === 0 && !/\s/.test(String(word)) ? word : LEFT_OUT);
	return list.map((item) => withoutValues(item));
}
const withoutValue = (pair) => isRecord(pair) && "value" in pair ? {
	...pair,
	value: LEFT_OUT
} : pair;
function redactCustom(object) {
	const parts = Object.entries(redact(object)).map(([name, part]) => {
		return [name, withoutCredentials(part, ![
			"apiVersion",
			"kind",
			"metadata",
			"status"
		].includes(name) && (isCredential(name) || isCredential(object.kind ?? "")))];
	});
	return Object.fromEntries(parts);
}
function withoutCredentials(value, isSecret) {
	if (Array.isArray(value)) return value.map((item) => withoutCredentials(item, isSecret));
	if (!isRecord(value)) return isSecret ? LEFT_OUT : value;
	const labelOf = (name) => name === "value" && typeof value["name"] === "string" ? value["name"] : name;
	return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, withoutCredentials(part, isSecret || isCredential(labelOf(name)))]));
}
// src/diagnostics/collect.ts
const RESOURCES = [
	["nodes", "/api/v1/nodes"],
	["pods", "/api/v1/pods"],
	["namespaces", "/api/v1/namespaces"],
	["deployments", "/apis/apps/v1/deployments"],
	["statefulsets", "/apis/apps/v1/statefulsets"],
	["daemonsets", "/apis/apps/v1/daemonsets"],
	["replicasets", "/apis/apps/v1/replicasets"],
	["jobs", "/apis/batch/v1/jobs"],
	["services", "/api/v1/services"],
	["persistentvolumeclaims", "/api/v1/persistentvolumeclaims"],
	["persistentvolumes", "/api/v1/persistentvolumes"],
	["cronjobs", "/apis/batch/v1/cronjobs"],
	["ingresses", "/apis/networking.k8s.io/v1/ingresses"],
	["networkpolicies", "/apis/networking.k8s.io/v1/networkpolicies"],
	["endpointslices", "/apis/discovery.k8s.io/v1/endpointslices"],
	["horizontalpodautoscalers", "/apis/autoscaling/v2/horizontalpodautoscalers"],
	["poddisruptionbudgets", "/apis/policy/v1/poddisruptionbudgets"],
	["resourcequotas", "/api/v1/resourcequotas"]
];
const LIMITS$1 = {
	totalMs: 25e3,
	requestMs: 5e3,
	maxBytes: 8388608,
	logLines: 1e3
};
const MAX_KINDS = 1e3;
const MAX_LOGS = 100;
const LOG_BYTES = 65536;
async function collect(guest, options) {
	const bundle = new Bundle(guest, options);
	const half = () => Math.floor((bundle.bytes + options.maxBytes) / 2);
	const resources = { events: await listEvents(bundle, half()) };
	for (const [name, path] of RESOURCES) resources[name] = await bundle.list(name, `${path}?`, redact, half());
	const { custom, skipped, statuses, hasNodeApi } = await discover(bundle, Object.keys(resources));
	const isolatedPods = hasNodeApi ? await readIsolatedPods(bundle) : [];
	const maxBytes = half();
	for (const [name, path] of custom) {
		const items = await bundle.list(name, `${path}?`, redactCustom, maxBytes);
		if (items.length > 0) resources[name] = items;
	}
	const pods = resources["pods"];
	const logs = options.logLines === void 0 ? [] : await collectLogs(bundle, pods, options.logLines);
	if (hasNodeApi && options.logLines !== void 0) logs.push(...await programLogs(bundle, options.logLines));
	const withStatus = [...custom].filter(([name, path]) => name in resources && statuses.has(`${path}/status`)).map(([name]) => name);
	return {
		resources,
		logs,
		omitted: bundle.omitted,
		skipped,
		...withStatus.length > 0 && { withStatus },
		...isolatedPods.length > 0 && { isolatedPods }
	};
}
async function readIsolatedPods(bundle) {
	const what = "the packets that NetworkPolicies have dropped";
	const { body } = await bundle.read(what, () => NODE_API.isolatedPods);
	return Array.isArray(body) && bundle.reserve(what, sizeOf(body)) ? body : [];
}
async function listEvents(bundle, maxBytes) {
	const list = (what, selector) => bundle.list(what, `/api/v1/events?fieldSelector=${encodeURIComponent(selector)}&`, redact, maxBytes);
	return [...await list("warning events", "type=Warning"), ...await list("events", "type!=Warning")];
}
async function discover(bundle, collected) {
	const read = async (path) => (await bundle.read(`the kinds of ${path}`, () => path)).body ?? {};
	const { groups = [] } = await read("/apis");
	const versions = groups.flatMap(({ name, versions = [] }) => versions.map(({ groupVersion }) => [name, `/apis/${groupVersion}`]));
	const custom = new Map();
	const skipped = new Set();
	const add = (group, plural, path) => {
		const name = group === "" ? plural : `${plural}.${group}`;
		if (custom.size + skipped.size >= MAX_KINDS) bundle.omit("kinds", `only the first ${MAX_KINDS}`);
		else if (!isBuiltinGroup(group)) custom.set(name, custom.get(name) ?? path);
		else if (!collected.includes(plural)) skipped.add(name);
	};
	const statuses = new Set();
	const addAll = (group, path, served) => {
		for (const name of listable(served)) add(group, name, `${path}/${name}`);
		const known = (served.resources ?? []).filter(({ name }) => custom.has(`${name}.${group}`.replace("/status.", ".")));
		for (const { name } of known) statuses.add(`${path}/${name}`);
	};
	for (const [group, path] of [["", "/api/v1"], ...versions]) if (group.endsWith("metrics.k8s.io")) skipped.add(`*.${group}`);
	else addAll(group, path, await read(path));
	return {
		custom,
		skipped: [...skipped],
		statuses,
		hasNodeApi: groups.some(({ name }) => name === NODE_API_GROUP)
	};
}
const listable = ({ resources = [] }) => resources.filter(({ name, verbs }) => /^[\w-]{1,63}$/.test(name) && verbs?.includes("list")).map(({ name }) => name);
async function collectLogs(bundle, pods, lines) {
	const containers = pods.flatMap(containersOf);
	if (containers.length > MAX_LOGS) bundle.omit("logs", `only of the first ${MAX_LOGS} containers`);
	const logs = [];
	for (const container of containers.slice(0, MAX_LOGS)) {
		const log = await readLog(bundle, container, lines);
		if (log !== void 0 && bundle.reserve("logs", sizeOf(log))) logs.push(log);
	}
	return logs;
}
async function programLogs(bundle, lines) {
	const { body } = await bundle.read("the logs of the nodes' programs", () => NODE_API.logs);
	return (Array.isArray(body) ? body.slice(0, MAX_LOGS) : []).map((log) => {
		const whole = redactText(String(log?.text).slice(-65536));
		const tail = lastLines(whole, lines);
		const text = tail === whole ? whole : `[${LOG_CUT}]\n${tail}`;
		return {
			namespace: "Node",
			pod: String(log?.node),
			container: String(log?.program),
			text
		};
	}).filter((log) => bundle.reserve("logs", sizeOf(log)));
}
async function readLog(bundle, source, lines) {
	const { namespace, pod, container } = source;
	const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/log`;
	const what = `log of ${namespace}/${pod}/${container}`;
	const pathFor = (count) => `${path}?container=${encodeURIComponent(container)}&tailLines=${count}`;
	const { body, count } = await bundle.read(what, pathFor, lines + 1);
	if (body === void 0) return void 0;
	const received = typeof body === "string" ? body : JSON.stringify(body);
	const tail = lastLines(received, lines);
	const redacted = Buffer.from(redactText(tail.slice(-2 * LOG_BYTES)));
	const isTooLarge = redacted.length > LOG_BYTES || tail.length > 2 * LOG_BYTES;
	if (isTooLarge) bundle.omit(what, "only the last 64 KiB");
	else if (count < lines) bundle.omit(what, `only the last ${plural(count, "line")}`);
	const text = redacted.subarray(-65536).toString();
	if (!(isTooLarge || count <= lines || tail !== received)) return {
		...source,
		text
	};
	const command = `kubectl logs --namespace ${namespace} ${pod} --container ${container}`;
	return {
		...source,
		text: `[${LOG_CUT}; to get them, run \`${command}\` before the lease ends]\n${text}`
	};
}
const lastLines = (text, count) => text.split("\n").slice(text.endsWith("\n") ? -count - 1 : -count).join("\n");
function containersOf({ metadata, ...rest }) {
	const { spec, status } = rest;
	const { namespace = "", name: pod } = metadata;
	const all = [...spec?.initContainers ?? [], ...spec?.containers ?? []];
	const unstarted = [...status?.initContainerStatuses ?? [], ...status?.containerStatuses ?? []].filter(({ state, lastState }) => state?.waiting !== void 0 && lastState?.terminated === void 0).map(({ name }) => name);
	return all.filter(({ name }) => !unstarted.includes(name)).map(({ name: container }) => ({
		namespace,
		pod,
		container
	}));
}
// src/api/resource.ts
const kindsOf = (group, version = "v1") => (kind, plural, namespaced = true) => ({
	group,
	version,
	plural,
	kind,
	namespaced
});
// src/api/builtin/pod.ts
const containerStatusesOf = ({ status }) => [...status?.initContainerStatuses ?? [], ...status?.containerStatuses ?? []];
kindsOf("")("Pod", "pods");
kindsOf("scheduling.k8s.io")("PriorityClass", "priorityclasses", false);
kindsOf("node.k8s.io")("RuntimeClass", "runtimeclasses", false);
// src/api/pod-causes.ts
const WAITING_REASONS = new Map([
	["ContainerCreating", "Starting"],
	["PodInitializing", "Starting"],
	["CrashLoopBackOff", "Crashed"],
	["ErrImagePull", "ImagePull"],
	["ImagePullBackOff", "ImagePull"],
	["ErrImageNeverPull", "ImagePull"],
	["InvalidImageName", "ImagePull"],
	["ImageInspectError", "ImagePull"]
]);
function causesOf(pod) {
	const { conditions, reason, message } = pod.status ?? {};
	const scheduled = conditions?.find(({ type }) => type === "PodScheduled");
	if (scheduled?.status === "False") return [{
		kind: scheduled.reason === "SchedulingGated" ? "Gated" : "Unschedulable",
		reason: scheduled.reason,
		message: scheduled.message
	}];
	const containers = containerStatusesOf(pod).filter(({ ready }) => !ready).map(containerCause);
	return (reason ?? message) === void 0 ? containers : [{
		kind: "Ended",
		reason,
		message
	}, ...containers];
}
function containerCause(container) {
	const { waiting, terminated } = container.state ?? {};
	const exit = terminated ?? container.lastState?.terminated;
	return {
		kind: kindOf(container, exit),
		reason: (waiting ?? terminated)?.reason,
		message: waiting?.message,
		container,
		exit
	};
}
function kindOf({ state = {} }, exit) {
	const kind = WAITING_REASONS.get(state.waiting?.reason ?? "ContainerCreating") ?? "CannotStart";
	if (kind !== "Starting") return kind;
	if (exit?.exitCode) return "Crashed";
	if (state.terminated) return "Completed";
	return state.running ? "NotReady" : "Starting";
}
// src/base/some-of.ts
function someOf(names, most = 3) {
	const more = names.length - most;
	return more > 0 ? `${names.slice(0, most).join(", ")} and ${more} more` : names.join(", ");
}
// src/diagnostics/policy-lines.ts
const MAX_GROUPS = 5;
const MAX_FLOWS_SHOWN = 2;
const DROPPED = {
	egress: "outgoing packet",
	dns: "DNS packet",
	ingress: "incoming packet"
};
const DNS_ADVICE = "to allow DNS, add an egress rule for port 53 of the pods k8s-app=kube-dns in the namespace kube-system";
const each$1 = (value) => Array.isArray(value) ? value.filter(isRecord) : [];
const namesIn = (value) => [value ?? []].flat().map(String);
const mostUrgentFirst = (a, b) => Number(b.isUnready) - Number(a.isUnready) || b.at - a.at;
function describeFlow({ kind, peer, port }) {
	if (kind === "dns") return "to the DNS";
	return kind === "ingress" ? `from ${peer} to port ${port}` : `to ${peer} port ${port}`;
}
function isolatedOf({ pod, policies, dropped, flows }, unready) {
	const lost = Object.keys(DROPPED).map((kind) => [kind, Number(isRecord(dropped) && dropped[kind]) || 0]).filter(([, packets]) => packets > 0);
	const shown = each$1(flows).map((flow) => ({
		flow,
		isUnready: unready.has(String(flow["peer"])),
		at: Number(flow["at"]) || 0
	})).sort(mostUrgentFirst).slice(0, MAX_FLOWS_SHOWN);
	return {
		name: String(pod),
		dropped: Object.fromEntries(lost),
		policies: [...new Set([...shown.flatMap(({ flow }) => namesIn(flow["policies"])), ...namesIn(policies)])],
		flows: [...new Set(shown.map(({ flow }) => describeFlow(flow)))],
		isUnready: lost.length > 0 && (unready.has(String(pod)) || shown[0]?.isUnready === true),
		at: shown[0]?.at ?? Math.min(1, lost.length) - 1
	};
}
function describeGroup(group) {
	const { policies = [], flows = [] } = group[0] ?? {};
	const drops = Object.entries(DROPPED).flatMap(([kind, noun]) => {
		const packets = group.reduce((sum, { dropped }) => sum + (dropped[kind] ?? 0), 0);
		return packets > 0 ? plural(packets, noun) : [];
	});
	const last = flows.length === 0 ? "" : `, last ${flows.join(" and ")}`;
	return `pods ${someOf(group.map(({ name }) => name))}: networkpolicies ${someOf(policies)} dropped ${drops.join(", ") || "no packet"}${last}`;
}
function policyLines(isolatedPods, unready) {
	const pods = each$1(isolatedPods).map((pod) => isolatedOf(pod, unready));
	const keyOf = ({ dropped, policies, flows, isUnready }) => JSON.stringify([
		Object.keys(dropped),
		policies,
		flows,
		isUnready
	]);
	const groups = [...Map.groupBy(pods.sort(mostUrgentFirst), keyOf).values()];
	const more = groups.slice(MAX_GROUPS).flat().length;
	return [
		...groups.slice(0, MAX_GROUPS).map(describeGroup),
		...more > 0 ? [plural(more, "more pod")] : [],
		...pods.some(({ dropped }) => dropped["dns"]) ? [DNS_ADVICE] : []
	].map((line) => `isolated: ${line}`);
}
// src/diagnostics/summary.ts
const MAX_OBJECTS = 10;
const MAX_WARNINGS = 5;
const MAX_LINE_LENGTH = 240;
const ROUTINE_WARNING = /^(CgroupV1|InvalidDiskCapacity)$/;
const GOOD_PHASE = /^(active|available|bound|completed?|deployed|done|healthy|provisioned|ready|running|succeeded|synced)$/i;
const BAD_CONDITION = /^((Ready|Available|Synced|Healthy|Accepted|Programmed|PodScheduled)=(False|Unknown)|(Failed|Stalled|Degraded)=True)$/;
const fields = (value) => isRecord(value) ? value : {};
const each = (value) => Array.isArray(value) ? value.filter(isRecord) : [];
const texts = (separator, ...parts) => parts.filter((part) => typeof part === "string" && part !== "").join(separator);
const nameOf$1 = ({ namespace, name }) => texts("/", namespace, name);
function summarize({ resources, logs = [], withStatus = [], isolatedPods }, told = []) {
	const events = lastEvents(each(resources["events"]));
	const troubled = Object.entries(resources).reverse().flatMap(([kind, objects]) => each(objects).flatMap((object) => {
		const isUntouched = withStatus.includes(kind) && isDefaultStatus(fields(object["status"]));
		const why = troubleOf(kind, object) ?? (isUntouched ? "it has no status; is its controller running?" : void 0);
		return why ? {
			kind,
			metadata: fields(object["metadata"]),
			status: fields(object["status"]),
			why
		} : [];
	}));
	const known = told.map((cause) => cause.replace(/^its pods are/, ""));
	const isNews = (text) => !known.some((cause) => cause !== "" && String(text).includes(cause));
	const shown = troubled.slice(0, MAX_OBJECTS);
	const causes = shown.map(({ kind, metadata, status, why }) => {
		const event = events.find((one) => isAbout(one, metadata));
		const cause = event === void 0 || why.includes(String(event["message"]).replace(/^Error: /, "")) ? [] : [event["reason"], event["message"]];
		const words = kind === "pods" ? lastWords(status, metadata, logs) : void 0;
		return {
			kind,
			name: nameOf$1(metadata),
			why: texts(": ", why, ...words ?? cause)
		};
	});
	const lines = causes.filter(({ why }) => isNews(why)).flatMap((one) => {
		const same = causes.filter(({ kind, why }) => kind === one.kind && why === one.why);
		return same[0] === one ? `not ready: ${one.kind} ${someOf(same.map(({ name }) => name), 2)}: ${one.why}` : [];
	});
	const more = troubled.length > MAX_OBJECTS ? [`not ready: ${troubled.length - MAX_OBJECTS} more`] : [];
	const isPlacedSince = (event) => event["reason"] === "FailedScheduling" && each(resources["pods"]).some(({ metadata, spec }) => isAbout(event, fields(metadata)) && fields(spec)["nodeName"]);
	const others = events.filter((event) => event["type"] === "Warning" && !ROUTINE_WARNING.test(String(event["reason"])) && isNews(event["message"]) && !isPlacedSince(event) && !shown.some(({ metadata }) => isAbout(event, metadata)));
	return [
		...lines,
		...more,
		...unfinishedJobs(each(resources["pods"]), logs).slice(0, MAX_WARNINGS),
		...policyLines(isolatedPods, new Set(troubled.flatMap(({ kind, metadata }) => kind === "pods" ? nameOf$1(metadata) : []))),
		...others.slice(-5).map(describeWarning)
	].map((line) => shortened(line.replace(/\s+/g, " ")));
}
const shortened = (line) => line.length <= MAX_LINE_LENGTH ? line : `${line.slice(0, 157)}...${line.slice(-80)}`;
function unfinishedJobs(pods, logs) {
	return pods.filter(({ status }) => fields(status)["phase"] === "Running" && !podTrouble(fields(status))).flatMap(({ metadata }) => {
		const { namespace, name, ownerReferences } = fields(metadata);
		const job = each(ownerReferences).find(({ kind }) => kind === "Job");
		const line = logs.findLast((one) => one.namespace === namespace && one.pod === name)?.text.trim().split("\n").at(-1);
		return job ? texts(": its log ends with: ", `not finished: jobs ${nameOf$1({
			...job,
			namespace
		})}`, line) : [];
	});
}
const isDefaultStatus = (status) => Object.keys(status).length === 0 || Number(status["observedGeneration"]) < 1;
const isAbout = (event, { uid }) => uid !== void 0 && fields(event["involvedObject"])["uid"] === uid;
function lastWords(status, { namespace, name }, logs) {
	const { container, exit } = stoppedContainer(status) ?? {};
	const log = logs.find((one) => one.namespace === namespace && one.pod === name && one.container === container?.name);
	const line = exit?.exitCode ? log?.text.trim().split("\n").at(-1) : void 0;
	return line ? ["its log ends with", line] : void 0;
}
function troubleOf(kind, { metadata, spec, status }) {
	const { deletionTimestamp, finalizers } = fields(metadata);
	if (deletionTimestamp && Array.isArray(finalizers)) return `its deletion waits for ${texts(", ", ...finalizers)}`;
	if (kind === "pods") return podTrouble(fields(status));
	if (![
		"deployments",
		"statefulsets",
		"daemonsets"
	].includes(kind)) return statusTrouble(fields(status));
	const { numberReady = 0, readyReplicas: ready = numberReady, desiredNumberScheduled } = fields(status);
	const wanted = fields(spec)["replicas"] ?? desiredNumberScheduled;
	return Number(ready) < Number(wanted) ? `${ready} of ${wanted} ready` : void 0;
}
const stoppedContainer = (status) => causesOf({ status }).find(({ container, reason, kind }) => container && reason && kind !== "Completed");
function podTrouble(status) {
	if (status["phase"] === "Succeeded") return void 0;
	const { container, reason, message, exit } = stoppedContainer(status) ?? {};
	if (container === void 0) return statusTrouble(status);
	return texts(": ", `container ${container.name}`, reason, exit?.exitCode ? `exit code ${exit.exitCode}` : message);
}
function statusTrouble({ conditions, state, phase = state, message }) {
	const stateOf = ({ type, status }) => texts("=", type, status);
	const bad = each(conditions).find((condition) => BAD_CONDITION.test(stateOf(condition)));
	if (bad !== void 0) return texts(": ", stateOf(bad), bad["reason"], bad["message"]);
	if (each(conditions).map(stateOf).includes("Ready=True")) return void 0;
	return typeof phase === "string" && !GOOD_PHASE.test(phase) ? texts(": ", phase, message) : void 0;
}
function lastEvents(events) {
	const at = ({ series, lastTimestamp, eventTime, metadata }) => Date.parse(String(fields(series)["lastObservedTime"] ?? lastTimestamp ?? eventTime ?? fields(metadata)["creationTimestamp"]));
	const sorted = events.filter(({ type, involvedObject }) => type === "Warning" || fields(involvedObject)["kind"] === "PersistentVolumeClaim").sort((a, b) => at(a) - at(b));
	return [...new Map(sorted.map((event) => [fields(event["involvedObject"])["uid"] ?? event, event])).values()].sort((a, b) => at(a) - at(b));
}
function describeWarning({ involvedObject, reason, message }) {
	const about = fields(involvedObject);
	return texts(": ", "warning", texts(" ", about["kind"], nameOf$1(about)), reason, message);
}
// src/cli/leases/unpack-diagnostics.ts
function bundleFiles(bundle) {
	const { resources, logs } = bundle;
	return withoutClashes([
		{
			path: "bundle.json",
			content: jsonText(bundle)
		},
		...Object.entries(isRecord(resources) ? resources : {}).map(([name, items]) => ({
			path: `resources/${plainName(name)}.json`,
			content: jsonText(items)
		})),
		...(Array.isArray(logs) ? logs : []).flatMap(logFile)
	]);
}
function logFile(log) {
	const { namespace, pod, container, text } = isRecord(log) ? log : {};
	if (typeof text !== "string") return [];
	return [{
		path: `logs/${[
			namespace,
			pod,
			container
		].map(plainName).join("_")}.log`,
		content: text
	}];
}
const jsonText = (value) => `${JSON.stringify(value, null, 2)}\n`;
const MAX_PART_LENGTH = 80;
function plainName(name) {
	return String(name ?? "").replaceAll(/[^A-Za-z0-9.-]|\.{2,}/g, "_").replace(/^[.-]+/, "_").slice(0, MAX_PART_LENGTH) || "_";
}
function withoutClashes(files) {
	const taken = new Set();
	return files.map(({ path, content }) => {
		let free = path;
		for (let n = 2; taken.has(free.toLowerCase()); n += 1) free = path.replace(/(\.\w+)$/, `-${n}$1`);
		taken.add(free.toLowerCase());
		return {
			path: free,
			content
		};
	});
}
function writeBundle(folder, files, force) {
	const targets = files.map(({ path, content }) => ({
		path: join(folder, path),
		content
	}));
	const standing = force ? void 0 : targets.find(({ path }) => lstatOf(path) !== void 0);
	if (standing !== void 0) throw alreadyThere(standing.path);
	for (const inside of new Set(targets.map(({ path }) => dirname(path)))) makeOwnFolder(inside);
	for (const { path, content } of targets) force ? writePrivate(path, content, { isTransient: true }) : writeNew(path, content);
	return targets.map(({ path }) => path);
}
function makeOwnFolder(folder) {
	if (lstatOf(folder)?.isSymbolicLink() === true) throw new UserError(`${folder} is a link`, { fix: "remove it, or choose another --output-dir" });
	try {
		makeFolder(folder);
	} catch (cause) {
		const why = errorMessage(cause);
		throw new UserError(`cannot create ${folder}`, {
			why,
			fix: "choose another --output-dir",
			cause
		});
	}
}
function writeNew(path, content) {
	try {
		writeFileSync(path, content, {
			flag: "wx",
			mode: 384
		});
	} catch (cause) {
		if (codeOf(cause) === "EEXIST") throw alreadyThere(path);
		const why = errorMessage(cause);
		throw new UserError(`cannot write ${path}`, {
			why,
			fix: "choose another --output-dir",
			cause
		});
	}
}
const lstatOf = (path) => lstatSync(path, { throwIfNoEntry: false });
const alreadyThere = (path) => new UserError(`${path} already exists`, { fix: "choose another --output-dir, or overwrite it with --force" });
// src/cli/commands/with-lease/failure-report.ts
async function reportFailure(lease, dir, say, { stop, told = [] } = {}) {
	const logLines = dir === void 0 ? void 0 : LIMITS$1.logLines;
	const start = new Date();
	const late = new AbortController();
	const timer = setTimeout(() => late.abort(), LIMITS$1.totalMs);
	const deadline = AbortSignal.any([late.signal, ...stop ? [stop] : []]);
	try {
		const collected = await collect(guestOf(lease, deadline), {
			maxBytes: LIMITS$1.maxBytes,
			logLines,
			deadline
		});
		const { omitted } = collected;
		const unread = omitted.slice(0, 2).map((what) => `not read: ${what}`);
		for (const line of [...summarize(collected, [...told]), ...unread]) say(line);
		if (dir === void 0) return;
		const folder = join(dir, plainName(lease.id));
		const summary = [...summarize(collected), ...unread];
		writeBundle(folder, bundleFiles({
			lease_id: lease.id,
			captured_at: start.toISOString(),
			complete: omitted.length === 0,
			summary,
			...collected
		}), true);
		say(`the cluster's objects, Events and logs are in ${folder}`);
	} catch (error) {
		say(`no report on ${lease.id} was made: ${withCause(error)}`);
	} finally {
		clearTimeout(timer);
	}
}
async function reportKeeping(id, expiry, say) {
	try {
		say(`${id} is kept until ${await expiry}; open it with \`kobe wait lease ${id} --kubeconfig kept.yaml\``);
		return true;
	} catch (error) {
		say(`${id} could not be kept: ${withCause(error)}`);
		return false;
	}
}
const withCause = (error) => (error instanceof KobeError || error instanceof UserError) && error.why ? `${error.message} (${error.why})` : errorMessage(error);
function guestOf(lease, signal) {
	const limits = {
		signal,
		timeoutMs: LIMITS$1.requestMs,
		maxResponseBytes: 4 << 20
	};
	const target = targetOf(accessOf(lease));
	return async (path) => {
		try {
			const { status, body } = await exchange(target, {
				method: "GET",
				path,
				...limits
			});
			return status === 200 ? { body } : { failure: `status ${status}` };
		} catch (error) {
			if (!(error instanceof KobeError)) throw error;
			return { failure: codeOf(error.cause) === "EMSGSIZE" ? "TooLarge" : "Unreachable" };
		}
	};
}
// src/api/simulation-report.ts
const SIMULATION_REPORT_PATH = "/simulation";
const NO_CONTROLLER = "NoController";
const NO_EFFECT = "NoEffect";
// src/cli/commands/with-lease/simulation-report.ts
const LIMITS = {
	timeoutMs: 2 * {
		strict: 3e4,
		otherwise: 3e3
	}.strict,
	maxResponseBytes: 4 << 20
};
const MAX_LINES = 20;
async function readReport(lease, path, signal) {
	const access = accessOf(lease);
	if (!URL.canParse(access.server)) return void 0;
	try {
		const request = {
			method: "GET",
			path,
			signal,
			...LIMITS
		};
		const { status, body } = await exchange(targetOf(access), request);
		if (status >= 500) return new KobeError("unreachable", `the cluster answered with status ${status}`);
		return status === 200 && isReport(body) ? body : void 0;
	} catch (error) {
		if (error instanceof KobeError) return error;
		if (signal?.aborted) return void 0;
		throw error;
	}
}
const readFinalReport = async (lease, signal) => await readReport(lease, `/simulation?final`, signal) ?? await readReport(lease, NODE_API.report, signal);
const isReport = (body) => isRecord(body) && Array.isArray(body["waiting"]) && Array.isArray(body["passed"]);
function describe(findings, told) {
	const byCause = new Map(findings.map((one) => [`${one.reason}: ${one.message}`, one]));
	const lines = [...byCause].slice(0, MAX_LINES).map(([cause, { reason, message }]) => {
		const subjects = findings.filter((one) => one.reason === reason && one.message === message).map(({ subject }) => subject);
		const line = `${told.has(message) ? `${reason}, as above` : cause} (${someOf(subjects, MAX_LINES)})`;
		told.add(message);
		return line;
	});
	return byCause.size > MAX_LINES ? [...lines, `and ${byCause.size - MAX_LINES} more`] : lines;
}
async function isStrictCluster(lease, signal) {
	const report = await readReport(lease, SIMULATION_REPORT_PATH, signal);
	return report instanceof KobeError ? void 0 : report?.strict === true;
}
const STRICT_FAILURES = {
	podCannotStart: "a pod could not start, which fails a job on a strict cluster",
	brokenReference: "a reference leads nowhere, and the cluster is set to fail a job for that",
	noVerdict: "not every pod was checked, which fails a job on a strict cluster",
	noEffect: "the job has used a feature without effect, and is set to fail for that",
	unread: "the cluster's features without effect could not be read, and the job is set to fail for those"
};
async function reportSimulation(lease, levels, { isStrict, failOnNoEffect, signal, told = new Set() }) {
	const report = await readFinalReport(lease, signal);
	if (report === void 0 || report instanceof KobeError) return withoutReport(report, levels, {
		isStrict,
		failOnNoEffect
	});
	const fatal = failOnNoEffect ? report.passed.filter(({ reason }) => reason === NO_EFFECT) : [];
	const hasStopped = printReport({
		...report,
		passed: report.passed.filter((one) => !fatal.includes(one))
	}, levels, told);
	for (const line of describe(fatal, told)) levels.fail(line);
	if (hasStopped) return "podCannotStart";
	if (report.failOnReferences && report.references?.length) return "brokenReference";
	if (fatal.length > 0) return "noEffect";
	return report.strict && report.isIncomplete ? "noVerdict" : void 0;
}
function withoutReport(error, { warn }, { isStrict, failOnNoEffect }) {
	if (error !== void 0) warn(`the cluster's warnings could not be read: ${error.message}`);
	else if (failOnNoEffect) warn("nothing was checked for features without effect, because only embedded clusters report them");
	if (isStrict) return "noVerdict";
	return failOnNoEffect && error !== void 0 ? "unread" : void 0;
}
function printReport(report, { fail, warn, inform }, told) {
	const { notice, strict, isIncomplete, passed, references = [] } = report;
	if (notice !== void 0) warn(notice);
	const waiting = strict ? report.waiting : [];
	const stopped = waiting.filter(({ cannotStart }) => cannotStart);
	const others = waiting.filter(({ cannotStart }) => !cannotStart);
	for (const line of [...describeWaiting(others, told), ...describe(passed, told)]) warn(line);
	if (passed.some(({ reason }) => reason === "WouldNotStart")) warn("on Kubernetes this would not start; on a strict cluster it does not start here either, and fails the job");
	if (isIncomplete) warn("the cluster was still changing, so not every pod was checked; let the job wait for its pods");
	for (const line of [
		...describeGuesses(passed),
		...describeCounts(report),
		...describeSkips(report)
	]) inform(line);
	const level = report.failOnReferences ? fail : warn;
	for (const line of describe(references, told)) level(line);
	for (const line of describeWaiting(stopped, told)) fail(line);
	for (const line of remedies([...stopped, ...references], told)) inform(line);
	return stopped.length > 0;
}
const describeWaiting = (waiting, told) => [...describe(waiting.filter(({ isDeleted }) => !isDeleted), told).map((line) => `still waiting: ${line}`), ...describe(waiting.filter(({ isDeleted }) => isDeleted), told).map((line) => `deleted while it waited: ${line}`)];
function describeCounts({ jobs, tests }) {
	if (jobs + tests === 0) return [];
	return [`${[...jobs > 0 ? [plural(jobs, "Job")] : [], ...tests > 0 ? [plural(tests, "Helm test")] : []].join(" and ")} ${jobs + tests === 1 ? "was" : "were"} only simulated: no container ran`];
}
function describeSkips({ skippedWebhooks = {} }) {
	const skips = Object.entries(skippedWebhooks).map(([name, calls]) => `${name} (${plural(calls, "call")})`);
	return skips.length === 0 ? [] : [`webhooks were skipped, because no container ran: ${someOf(skips, MAX_LINES)}`];
}
function declaring(flag, findings) {
	const entries = [...new Set(findings.flatMap(({ declarations = [] }) => declarations))].sort();
	return entries.length === 0 ? void 0 : `${flag} ${entries.map(shellQuoted).join(",")}`;
}
function describeGuesses(passed) {
	const flag = declaring("--assume-present", passed);
	return flag ? [`a misspelt name is assumed too; check these names, and declare them with \`--declared-only ${flag}\``] : [];
}
function remedies(findings, told) {
	const missing = findings.filter(({ reason }) => reason !== NO_CONTROLLER);
	const present = declaring("--assume-present", missing);
	const ready = declaring("--assume-ready", findings.filter(({ reason }) => reason === NO_CONTROLLER));
	const writer = missing.find((one) => one.writer)?.writer ?? "something else";
	const how = (flag, field) => `pass \`${flag}\` to \`kobe with-lease --local\` (in a pool: backend.embedded.${field}), or run real pods with --containers`;
	const lines = [...present ? [`fix: correct the reference; or, if ${writer} would provide it, ${how(present, "assumePresent")}`] : [], ...ready ? [`fix: to mark such objects Ready, ${how(ready, "assumeReady")}`] : []].filter((line) => !told.has(line));
	for (const line of lines) told.add(line);
	return lines;
}
// src/base/text-encoding.ts
const BOM = "﻿";
function decodeText(bytes) {
	const encoding = encodingOf(bytes);
	const decoded = encoding === "utf16be" ? Buffer.from(bytes).swap16().toString("utf16le") : bytes.toString(encoding);
	const mark = [BOM, Buffer.from(BOM).toString("latin1")].find((start) => decoded.startsWith(start)) ?? "";
	return {
		text: decoded.slice(mark.length),
		encode: (text) => encoding === "utf16be" ? Buffer.from(mark + text, "utf16le").swap16() : Buffer.from(mark + text, encoding)
	};
}
function encodingOf(bytes) {
	const start = bytes.length % 2 === 0 ? bytes.toString("hex", 0, 2) : "";
	if (/^(fffe|..00)$/.test(start)) return "utf16le";
	if (/^(feff|00..)$/.test(start)) return "utf16be";
	return Buffer.from(bytes.toString("utf8")).equals(bytes) ? "utf8" : "latin1";
}
// src/base/count-lines.ts
function countLines(text) {
	let count = 0;
	for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) count += 1;
	return count;
}
// src/net/shown-path.ts
const NOT_SHOWN = "(not shown, because it looks like a secret)";
const UNLIKE_A_NAME = /\p{Cc}|https?:|[a-z0-9]{16}|[0-9a-f]{8}(-[0-9a-f]{4}){3}/iu;
const isRandomWord = (word) => [
	/[a-z]/,
	/[A-Z]/,
	/\d/
].every((kind) => kind.test(word));
const looksLikeSecret = (text) => UNLIKE_A_NAME.test(text) || (text.match(/[a-z0-9]{8,}/gi) ?? []).some(isRandomWord);
function shownPath(path, cwd = ".") {
	const whole = resolve(cwd, path);
	let existing = whole;
	while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
	return looksLikeSecret(whole.slice(existing.length)) ? NOT_SHOWN : path;
}
// src/client/user-file.ts
function tooLarge(what, maxBytes, fix = "check that it is the right file") {
	return new KobeError("config", `${what} is ${overTheLimit(maxBytes)}`, { fix });
}
const STDIN = 0;
const nameOf = (flag, path) => [flag, path === "-" ? "stdin" : path].filter(Boolean).join(" ");
function unreadable(path, { flag, cwd }, cause) {
	const shown = shownPath(path, cwd);
	const details = shown === path ? {
		why: errorMessage(cause),
		fix: "check the path and its permissions",
		cause
	} : {
		why: codeOf(cause),
		fix: "give the path of a file, and not its content"
	};
	return new KobeError("config", `${nameOf(flag, shown)} cannot be read`, details);
}
function readUserFile(path, { flag, cwd = ".", maxBytes = MAX_FILE_BYTES } = {}) {
	const name = nameOf(flag, path);
	let bytes;
	try {
		bytes = readBoundedFile(path === "-" ? STDIN : resolve(cwd, path), maxBytes);
	} catch (cause) {
		if (isTooLarge(cause)) throw tooLarge(name, maxBytes);
		throw unreadable(path, {
			flag,
			cwd
		}, cause);
	}
	const text = decodeText(bytes).text.replace(/\r\n?/g, "\n");
	if (path !== "-" || text.trim() !== "") return {
		name,
		text
	};
	throw new KobeError("config", `there is nothing on stdin${flag === void 0 ? "" : ` for ${flag}`}`, { fix: "check that the command before the pipe succeeds and prints something" });
}
const lineAt = ({ text, linesBefore = 0 }, offset) => linesBefore + 1 + countLines(text.slice(0, offset));
function syntaxError({ name }, line, problem) {
	return new KobeError("config", `${name} cannot be parsed`, {
		why: `line ${line}: ${problem}`,
		fix: "correct that line"
	});
}
function parseCertificates(file) {
	const blocks = [...file.text.matchAll(/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*(?:-----END [\w ]+-----)?/g)];
	if (blocks.length === 0) throw new KobeError("config", `${file.name} ${file.text.trim() === "" ? "is empty" : "has no PEM certificate"}`, { fix: "use a file with a -----BEGIN CERTIFICATE----- line; `openssl x509 -inform der -in <file>` converts a binary one" });
	return blocks.map(({ 0: block, index }) => {
		const pem = `${block.replace(/\s*\n\s*/g, "\n")}\n`;
		try {
			new X509Certificate(pem);
		} catch {
			throw syntaxError(file, lineAt(file, index), "the certificate that starts here is incomplete or damaged");
		}
		return pem;
	}).join("");
}
// src/cli/leases/dotenv.ts
function leaseVariables(lease, kubeconfigPath) {
	return {
		KUBECONFIG: kubeconfigPath,
		KOBE_LEASE_ID: lease.id,
		KOBE_POOL: lease.profile,
		...lease.cluster_name === void 0 ? {} : { KOBE_CLUSTER: lease.cluster_name },
		...lease.expires_at === void 0 ? {} : { KOBE_EXPIRES_AT: lease.expires_at },
		...lease.url === void 0 ? {} : {
			KOBE_LEASE_URL: lease.url,
			KOBE_LEASE_HOST: new URL(lease.url).hostname
		}
	};
}
// src/client/event-parser.ts
function createEventParser() {
	throw new Error("this bundle reads no event streams");
}
// src/client/generated/routes.ts
const ROUTES = {
	createLease: {
		method: "POST",
		path: "/v1/leases"
	},
	listLeases: {
		method: "GET",
		path: "/v1/leases"
	},
	getLease: {
		method: "GET",
		path: "/v1/leases/{id}"
	},
	extendLease: {
		method: "PATCH",
		path: "/v1/leases/{id}"
	},
	releaseLease: {
		method: "DELETE",
		path: "/v1/leases/{id}"
	},
	keepLease: {
		method: "POST",
		path: "/v1/leases/{id}/keep"
	},
	releaseLeaseByKey: {
		method: "DELETE",
		path: "/v1/lease-requests/{key}"
	},
	heartbeatLease: {
		method: "POST",
		path: "/v1/leases/{id}/heartbeat"
	},
	watchLease: {
		method: "GET",
		path: "/v1/leases/{id}/events"
	},
	replaceLeaseToken: {
		method: "POST",
		path: "/v1/leases/{id}/token"
	},
	stopWaiting: {
		method: "DELETE",
		path: "/v1/leases/{id}/waiter"
	},
	getLeaseDiagnostics: {
		method: "GET",
		path: "/v1/leases/{id}/diagnostics"
	},
	downloadLeaseDiagnostics: {
		method: "GET",
		path: "/v1/leases/{id}/diagnostics/bundle"
	},
	planLease: {
		method: "GET",
		path: "/v1/leases/{id}/plan"
	},
	explainLease: {
		method: "GET",
		path: "/v1/leases/{id}/explain"
	},
	getReceipt: {
		method: "GET",
		path: "/v1/leases/{id}/receipt"
	},
	acknowledgeReceipt: {
		method: "POST",
		path: "/v1/leases/{id}/receipt/acknowledge"
	},
	listPools: {
		method: "GET",
		path: "/v1/pools"
	},
	getPool: {
		method: "GET",
		path: "/v1/pools/{name}"
	},
	explainPool: {
		method: "GET",
		path: "/v1/pools/{name}/explain"
	},
	getPoolUsage: {
		method: "GET",
		path: "/v1/pools/{name}/usage"
	},
	getPoolHours: {
		method: "GET",
		path: "/v1/pools/{name}/hours"
	},
	planPool: {
		method: "GET",
		path: "/v1/pools/{name}/plan"
	},
	listPoolLeases: {
		method: "GET",
		path: "/v1/pools/{name}/leases"
	},
	getPoolStatus: {
		method: "GET",
		path: "/v1/pools/{name}/status"
	},
	getPoolHistory: {
		method: "GET",
		path: "/v1/pools/{name}/history"
	},
	pausePool: {
		method: "POST",
		path: "/v1/pools/{name}/pause"
	},
	previewPoolPause: {
		method: "GET",
		path: "/v1/pools/{name}/pause/preview"
	},
	resumePool: {
		method: "POST",
		path: "/v1/pools/{name}/resume"
	},
	previewPoolResume: {
		method: "GET",
		path: "/v1/pools/{name}/resume/preview"
	},
	restartPool: {
		method: "POST",
		path: "/v1/pools/{name}/restart"
	},
	undoPool: {
		method: "POST",
		path: "/v1/pools/{name}/undo"
	},
	previewPoolUndo: {
		method: "GET",
		path: "/v1/pools/{name}/undo/preview"
	},
	diffPools: {
		method: "POST",
		path: "/v1/pool-diff"
	},
	listQuarantine: {
		method: "GET",
		path: "/v1/quarantine"
	},
	getQuarantine: {
		method: "GET",
		path: "/v1/quarantine/{name}"
	},
	retryQuarantine: {
		method: "POST",
		path: "/v1/quarantine/{name}/retry"
	},
	releaseQuarantine: {
		method: "POST",
		path: "/v1/quarantine/{name}/release"
	},
	listClusters: {
		method: "GET",
		path: "/v1/clusters"
	},
	createCluster: {
		method: "POST",
		path: "/v1/clusters"
	},
	getCluster: {
		method: "GET",
		path: "/v1/clusters/{name}"
	},
	deleteCluster: {
		method: "DELETE",
		path: "/v1/clusters/{name}"
	},
	planRollout: {
		method: "GET",
		path: "/v1/clusters/{name}/plan"
	},
	planRolloutOfSettings: {
		method: "POST",
		path: "/v1/clusters/{name}/plan"
	},
	setClusterSettings: {
		method: "PATCH",
		path: "/v1/clusters/{name}/settings"
	},
	setClusterKubeconfig: {
		method: "PATCH",
		path: "/v1/clusters/{name}/connection"
	},
	rotateCluster: {
		method: "POST",
		path: "/v1/clusters/{name}/rotate"
	},
	planRotation: {
		method: "POST",
		path: "/v1/clusters/{name}/rotate/plan"
	},
	freezeCluster: {
		method: "POST",
		path: "/v1/clusters/{name}/freeze"
	},
	unfreezeCluster: {
		method: "DELETE",
		path: "/v1/clusters/{name}/freeze"
	},
	listOperations: {
		method: "GET",
		path: "/v1/operations"
	},
	createOperation: {
		method: "POST",
		path: "/v1/operations"
	},
	getOperation: {
		method: "GET",
		path: "/v1/operations/{name}"
	},
	explainOperation: {
		method: "GET",
		path: "/v1/operations/{name}/explain"
	},
	getOperationReport: {
		method: "GET",
		path: "/v1/operations/{name}/report"
	},
	cancelOperation: {
		method: "POST",
		path: "/v1/operations/{name}/cancel"
	},
	watchOperation: {
		method: "GET",
		path: "/v1/operations/{name}/events"
	},
	getStatus: {
		method: "GET",
		path: "/v1/status"
	},
	getDoctor: {
		method: "GET",
		path: "/v1/doctor"
	},
	getAuthDiscovery: {
		method: "GET",
		path: "/.well-known/kunobi-auth"
	},
	getOidcAuthorization: {
		method: "GET",
		path: "/oidc/authorization"
	},
	redeemOidcGrant: {
		method: "POST",
		path: "/oidc/token"
	},
	revokeOidcToken: {
		method: "POST",
		path: "/oidc/revoke"
	},
	getOverview: {
		method: "GET",
		path: "/v1/overview"
	},
	watchOverview: {
		method: "GET",
		path: "/v1/overview/events"
	},
	createLoginLink: {
		method: "POST",
		path: "/v1/login/links"
	},
	redeemLoginLink: {
		method: "POST",
		path: "/v1/login/links/redeem"
	}
};
// src/client/operations.ts
function requestOf(id, { params, query, body }) {
	const { method, path } = ROUTES[id];
	return {
		method,
		path: pathOf(path, params, query),
		body
	};
}
function pathOf(template, params = {}, query = {}) {
	const path = template.replaceAll(/\{(\w+)\}/g, (_, name) => encodeURIComponent(params[name] ?? ""));
	const given = Object.entries(query).filter((entry) => entry[1] !== void 0);
	return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`;
}
// src/client/api.ts
const CREATE_OPTIONS = {
	patienceMs: 12e4,
	graceMs: 3e3
};
function createApi(target, defaults = {}) {
	const { clock = systemClock } = defaults;
	const send = async (options, mayRepeat, transfer) => {
		const { graceMs, leftMs = Number.POSITIVE_INFINITY } = options;
		const deadline = clock.now() + leftMs;
		const signal = graceMs && options.signal ? delayed(options.signal, graceMs) : options.signal;
		const rethrow = (error) => {
			if (isTransient(error) ? !hadNoEffect(error) : signal?.aborted) options.onUnknownOutcome?.();
			throw error;
		};
		let attempts = 0;
		const attempt = async () => {
			attempts += 1;
			signal?.throwIfAborted();
			const timeoutMs = attemptTimeoutMs(deadline - clock.now(), options.timeoutMs);
			const response = await transfer({
				signal,
				timeoutMs
			}).catch(rethrow);
			return response.status >= 400 ? rethrow(errorOfResponse(response, target)) : response.body;
		};
		const onRetry = (...retry) => {
			defaults.onRetry?.(...retry);
			options.onRetry?.(...retry);
		};
		try {
			return await withRetry(attempt, {
				...defaults,
				...omitUndefined(options),
				onRetry,
				clock,
				mayRepeat
			});
		} finally {
			if (attempts > 1) defaults.onRetriesOver?.();
		}
	};
	return {
		target,
		clock,
		async call(id, input, options = {}) {
			const request = requestOf(id, input);
			const mayRepeat = (error) => isIdempotent(id, request) || hadNoEffect(error);
			try {
				return await send(options, mayRepeat, (limits) => exchange(target, {
					...request,
					...limits
				}));
			} catch (error) {
				throw isTransient(error) && !mayRepeat(error) ? withUnknownOutcome(error) : error;
			}
		},
		async events(id, input, options) {
			const { lastEventId } = options;
			const headers = {
				accept: "text/event-stream",
				...lastEventId === void 0 ? {} : { "last-event-id": lastEventId }
			};
			const stream = createStream(options);
			await send(options, stream.isUnopened, (limits) => exchangeStream(target, {
				...requestOf(id, input),
				headers,
				...limits
			}, stream.onText).catch(stream.rethrow));
		}
	};
}
const MIN_ATTEMPT_MS = 5e3;
function attemptTimeoutMs(leftMs, timeoutMs = ANSWER_TIMEOUT_MS) {
	return Math.min(timeoutMs, Math.max(MIN_ATTEMPT_MS, Math.ceil(leftMs / 1e3 + .1) * 1e3));
}
function createStream({ onEvent, onOpen }) {
	const parser = createEventParser();
	let isOpen = false;
	let failure;
	return {
		isUnopened: () => !isOpen,
		onText(text) {
			try {
				if (!isOpen) onOpen?.();
				isOpen = true;
				for (const event of parser.push(text)) onEvent(event);
			} catch (error) {
				failure = { error };
				throw error;
			}
		},
		rethrow(error) {
			throw failure === void 0 ? error : failure.error;
		}
	};
}
function delayed(signal, ms) {
	const late = new AbortController();
	const abort = () => setTimeout(() => late.abort(signal.reason), ms).unref();
	if (signal.aborted) late.abort(signal.reason);
	else signal.addEventListener("abort", abort, { once: true });
	return late.signal;
}
const IDEMPOTENT = [
	"planRolloutOfSettings",
	"planRotation",
	"diffPools",
	"pausePool",
	"resumePool",
	"heartbeatLease",
	"keepLease",
	"stopWaiting",
	"replaceLeaseToken",
	"releaseLease",
	"releaseLeaseByKey",
	"cancelOperation"
];
const TAKE_A_KEY = [
	"createLease",
	"extendLease",
	"createOperation",
	"rotateCluster"
];
function isIdempotent(id, { method, body }) {
	const hasKey = TAKE_A_KEY.includes(id) && isRecord(body) && Boolean(body["idempotencyKey"]);
	return method === "GET" || IDEMPOTENT.includes(id) || hasKey;
}
function withUnknownOutcome(error) {
	const fix = "the request may have taken effect, so it was not repeated; check before you send it again";
	return new KobeError(error.code, error.message, {
		...error,
		fix,
		cause: error.cause
	});
}
function errorOfResponse(response, target) {
	const { status, headers } = response;
	const body = typeof response.body === "object" && response.body !== null ? response.body : {};
	const advised = String(headers["retry-after"]);
	const retryAfter = Number(advised) || (Date.parse(advised) - Date.now()) / 1e3;
	const fromGateway = body.error === void 0 && [
		502,
		503,
		504
	].includes(status);
	return new KobeError("refused", body.error ?? `the server returned ${status}`, {
		status,
		why: body.detail ?? (body.error === void 0 ? describeStranger(target, fromGateway, retryAfter) : void 0),
		reason: body.reason,
		fromGateway,
		fix: fixFor(status, body, target),
		retryAfterSeconds: retryAfter > 0 ? retryAfter : void 0
	});
}
function describeStranger({ endpoint }, fromGateway, retryAfter) {
	const proxy = `a proxy at ${endpoint} answered in place of Kobe`;
	if (retryAfter > 0) return `${proxy}, and asks to retry after ${Math.ceil(retryAfter)} s`;
	return fromGateway ? proxy : `${endpoint} does not look like a Kobe server`;
}
function fixFor(status, body, target) {
	if (status === 401) return tokenFix(target);
	if (status < 500 || body.error !== void 0) return void 0;
	return "if an ingress or load balancer is in front of Kobe, its log says why it cannot reach the operator";
}
function tokenFix({ token, credentials, source }) {
	if (token === void 0 && credentials !== void 0) return credentials.fix;
	if (token === void 0) return `no token is configured for this endpoint (from ${source}); run \`kobe login\`, or set KOBE_TOKEN or --token-file`;
	if (!token.startsWith("eyJ")) return "the token is wrong, or its AccessPolicy was removed; set KOBE_TOKEN or --token-file";
	const { sub = null, aud = null } = claimsOf(token);
	const claims = `the token has the subject ${JSON.stringify(sub)} and the audience ${JSON.stringify(aud)}`;
	if (String(sub).startsWith("system:serviceaccount:") && ![aud].flat().includes("kobe")) return `${claims}; create the token with \`--audience kobe\`, unless your AccessPolicy lists another audience`;
	return `get another token from its issuer, or ask an administrator for an AccessPolicy that accepts this one; ${claims}, and a policy must cover both`;
}
function claimsOf(jwt) {
	try {
		const claims = JSON.parse(Buffer.from(jwt.split(".")[1] ?? "", "base64url").toString());
		return isRecord(claims) ? claims : {};
	} catch {
		return {};
	}
}
// src/client/credential-expiry.ts
const USUAL_EXTENSIONS = 2;
function credentialWarning({ token, credentials }, { id, expires_at = "", ttl = "" }) {
	const { exp } = claimsOf(token ?? credentials?.lastToken?.() ?? "");
	const latestEnd = Date.parse(expires_at) + USUAL_EXTENSIONS * (parseDuration(ttl) ?? 0);
	if (typeof exp !== "number" || !(exp * 1e3 < latestEnd)) return void 0;
	return new KobeError("config", `your token expires in ${shortDuration(Math.max(0, exp * 1e3 - Date.now()))}, and cannot be renewed`, {
		why: `after that, the kubeconfig still works, but ${id} cannot be extended, kept after a failure or released, and it ends once it is unused for its idle timeout`,
		fix: "if the job takes longer, give it a token that lasts as long",
		reason: "token_expiring"
	});
}
// src/client/end-lease.ts
const RELEASE_OPTIONS = {
	expectServer: true,
	maxRetries: 5,
	patienceMs: 6e4,
	timeoutMs: ATTEMPT_TIMEOUT_MS
};
const LATE_RELEASE_OPTIONS = {
	...RELEASE_OPTIONS,
	patienceMs: 3e3,
	leftMs: 0
};
const keepLease = async (api, id, ttl, { job } = {}) => (await api.call("keepLease", {
	params: { id },
	query: job ? { job } : {},
	body: { ttl }
}, RELEASE_OPTIONS)).expires_at;
const FORK_PATIENCE_MS = 3e4;
async function releaseAfterForks(api, id, report) {
	const { clock = systemClock } = api;
	const leftMs = countDown(FORK_PATIENCE_MS, clock);
	for (;;) try {
		return await releaseLease(api, id, void 0, report);
	} catch (error) {
		if (!(error instanceof KobeError) || error.reason !== "fork_pending" || leftMs() === 0) throw error;
		await clock.pause(500, {});
	}
}
async function releaseLease(api, id, signal, { reason, job, isQueued } = {}) {
	const query = omitUndefined({
		reason,
		job,
		if_phase: isQueued ? "Pending" : void 0
	});
	return await api.call("releaseLease", {
		params: { id },
		query
	}, {
		...RELEASE_OPTIONS,
		signal
	}).then(() => true).catch(ignoreError(isNotFound)) ?? false;
}
async function releaseQuietly(api, id) {
	await releaseLease(api, id).catch(() => void 0);
}
// src/client/process-gone.ts
function isProcessGone(pid) {
	try {
		return !process.kill(pid, 0);
	} catch (error) {
		return codeOf(error) === "ESRCH";
	}
}
// src/client/request-lease.ts
async function requestLease(api, options) {
	const lease = await createWithinQuota(api, options);
	if (options.from === void 0 || lease.from !== void 0) return lease;
	await releaseQuietly(api, lease.id);
	throw new KobeError("config", "this server cannot fork a lease", { fix: "upgrade the server" });
}
const QUOTA_POLL_MS = 2e3;
async function createWithinQuota(api, options) {
	const { clock = systemClock } = api;
	const leftMs = countDown(options.waitTimeoutMs, clock);
	for (let { waitTimeoutMs } = options;; waitTimeoutMs = leftMs()) try {
		return await createLease(api, {
			...options,
			waitTimeoutMs
		});
	} catch (error) {
		if (!(error instanceof KobeError && error.reason === "quota_exhausted") || !options.waitForQuota || leftMs() === 0) throw await explained(api, error, options);
		const pauseMs = Math.min(retryPauseMs(1, QUOTA_POLL_MS), leftMs() ?? Number.POSITIVE_INFINITY);
		options.onRetry?.(error, pauseMs);
		await clock.pause(pauseMs, { signal: options.signal });
	}
}
async function explained(api, error, { pool: name, signal }) {
	if (!(error instanceof KobeError) || name === void 0) return error;
	if (error.reason !== "pool_exhausted" && error.reason !== "capacity_blocked") return error;
	const limits = {
		signal,
		leftMs: 0,
		maxRetries: 0
	};
	const pool = await api.call("getPool", { params: { name } }, limits).catch(ignoreError());
	if (pool?.backoff === void 0) return error;
	const { failures, lastFailure = "no details", nextAttemptAt = "" } = pool.backoff;
	const pauseMs = Date.parse(nextAttemptAt) - Date.now();
	const next = pauseMs >= 1e3 ? `; the next attempt is in ${shortDuration(pauseMs)}` : "";
	return new KobeError(error.code, `pool ${name} has no cluster, because its members fail to start`, {
		...error,
		why: `${plural(failures, "member has", "members in a row have")} failed, the last one ${lastFailure}${next}`,
		fix: `${adviceForStall(pool)}; with a wait timeout that reaches past the next attempt, a job waits for it`,
		cause: error
	});
}
async function createLease(api, options) {
	const { pool, ttl, name, metadata, fresh, verified, diagnostics, signal, onRetry, waitTimeoutMs } = options;
	const key = `kobe-${randomUUID().replaceAll("-", "")}`;
	const body = omitUndefined({
		profile: pool,
		from: options.from,
		ttl,
		alias: name,
		metadata,
		allow_stale: fresh === true ? false : void 0,
		cleanup_mode: verified === true ? "VerifiedDestroy" : void 0,
		diagnostics,
		idle_timeout: options.idleTimeout,
		awaited: options.awaited || void 0,
		wait_seconds: waitTimeoutMs && Math.min(Math.floor(waitTimeoutMs / 1e3), Number.MAX_SAFE_INTEGER),
		idempotencyKey: key
	});
	const patienceMs = waitTimeoutMs ?? CREATE_OPTIONS.patienceMs;
	const limits = {
		...CREATE_OPTIONS,
		patienceMs,
		leftMs: waitTimeoutMs,
		timeoutMs: ATTEMPT_TIMEOUT_MS
	};
	let mayExist = false;
	const onUnknownOutcome = () => {
		mayExist = true;
	};
	try {
		return await api.call("createLease", { body }, {
			...limits,
			signal,
			onRetry,
			onUnknownOutcome
		});
	} catch (error) {
		throw mayExist ? await cancelRequest(api, key, error, options) : error;
	}
}
async function cancelRequest(api, key, error, options) {
	const limits = {
		...LATE_RELEASE_OPTIONS,
		maxRetries: 1
	};
	const advice = await api.call("releaseLeaseByKey", { params: { key } }, limits).then(() => true).catch(ignoreError()) ? "the request had created a lease, which was released again" : adviceOnUnknownLease(options);
	if (isTransient(error)) {
		const fix = [advice, error.fix].filter(Boolean).join("; ");
		return new KobeError(error.code, error.message, {
			...error,
			fix,
			cause: error.cause
		});
	}
	if (options.signal?.aborted) options.onTrouble?.(new KobeError("unreachable", advice));
	return error;
}
function adviceOnUnknownLease({ name, idleTimeout }) {
	return `${name === void 0 ? "a lease" : `a lease named ${name}`} may have been created: look for it with \`kobe list\` and end it with \`kobe release <id>\`${idleTimeout === void 0 ? "" : ` (otherwise it ends after ${idleTimeout} without use)`}`;
}
// src/cli/terminal/progress.ts
const FIRST_REPEAT_MS = 3e4;
const MAX_REPEAT_MS = 3e5;
function createLogProgress(stderr, now = () => performance.now()) {
	const printed = new Set();
	let intervalMs = FIRST_REPEAT_MS;
	let printedAt = 0;
	return {
		show(text) {
			const wording = text.replaceAll(/(\d+[hms]? ?)+/g, "");
			if (printed.has(wording)) {
				if (now() - printedAt < intervalMs) return;
				intervalMs = Math.min(intervalMs * 2, MAX_REPEAT_MS);
			}
			printed.add(wording);
			printedAt = now();
			stderr.write(`${text}\n`);
		},
		done() {
			printed.clear();
			intervalMs = FIRST_REPEAT_MS;
		}
	};
}
// src/client/await-request.ts
const FORGOTTEN_AFTER_MS = 3e5;
async function awaitRequest(api, first, options) {
	const leftMs = countDown(options.timeoutMs, api.clock);
	for (let id = first;;) {
		let answeredAt = Date.now();
		const onWaiting = (lease) => {
			answeredAt = Date.now();
			return options.onWaiting?.(lease);
		};
		try {
			return await waitForLease(api, id, {
				...options,
				timeoutMs: leftMs(),
				onWaiting
			});
		} catch (error) {
			if (!hasEndedForSilence(error, Date.now() - answeredAt) || leftMs() === 0) throw error;
			const notice = `${id} has left the queue, because Kobe did not hear from this client for a minute; asking again`;
			id = await options.askAgain(new KobeError("ended", notice, { reason: "ClientSilent" }));
		}
	}
}
const hasEndedForSilence = (error, awayMs) => error instanceof KobeError && (error.code === "ended" && error.reason === "ClientSilent" || isNotFound(error) && awayMs > FORGOTTEN_AFTER_MS);
// action/await-cluster.ts
const logProgress = (runner) => createLogProgress({ write: (line) => runner.report("info", line.trimEnd()) });
async function awaitCluster(runner, api, id, wait) {
	const progress = logProgress(runner);
	try {
		return await awaitRequest(api, id, {
			signal: wait.signal,
			timeoutMs: wait.leftMs(),
			onWaiting: (waiting) => progress.show(describeWait(waiting)),
			askAgain({ message }) {
				runner.report("warning", message);
				return wait.ask(wait.leftMs());
			}
		});
	} catch (error) {
		if (!(error instanceof KobeError) || error.code !== "timeout") throw error;
		throw new KobeError("timeout", error.message, {
			why: error.why,
			fix: adviceAfterTimeout(error)
		});
	}
}
// action/local-kobe.ts
const ROOT = join(import.meta.dirname, "..", "..");
const KOBE = join(ROOT, "bin", "kobe.js");
const stateOf = (folder) => join(folder, "state");
const commandOf = (folder) => join(folder, "bin", "kobe");
const MIN_NODE = 26;
function findNode() {
	if (Number.parseInt(process.versions.node, 10) >= MIN_NODE) return process.execPath;
	const { status, stdout } = spawnSync("node", ["-p", `parseInt(process.versions.node) >= ${MIN_NODE} ? process.execPath : ''`], { encoding: "utf8" });
	if (status === 0 && stdout.trim() !== "") return stdout.trim();
	throw new KobeError("config", `a Kobe for the job needs Node.js ${MIN_NODE} or later on the PATH`, { fix: `install it in an earlier step, such as actions/setup-node with \`node-version: ${MIN_NODE}\`, or set an endpoint` });
}
async function run(what, command, signal, variables = {}) {
	const [program = "", ...args] = command;
	const env = {
		...processEnv(),
		...variables
	};
	const [code] = await once$1(spawn(program, args, {
		env,
		signal,
		stdio: [
			"ignore",
			"ignore",
			"inherit"
		]
	}), "exit");
	if (code !== 0) throw new KobeError("config", `cannot ${what}`, { why: "see the lines above" });
}
async function startLocalKobe(folder, poolFlags, signal) {
	if (process.platform === "win32") throw new KobeError("config", "a Kobe for the job does not run on Windows, so set an endpoint or run the job in WSL");
	const node = findNode();
	const PATH = [dirname(node), processEnv()["PATH"]].join(delimiter);
	await run("install Kobe's dependencies", [node, join(ROOT, "scripts", "setup.js")], signal, { PATH });
	const kobe = commandOf(folder);
	const bin = dirname(kobe);
	mkdirSync(bin);
	writeFileSync(kobe, `#!/bin/sh\nexec ${shellQuoted(node)} ${shellQuoted(KOBE)} "$@"\n`, { mode: 493 });
	await run("start Kobe", [
		kobe,
		"up",
		...[
			"--detach",
			"--memory",
			"--http-port=0",
			"--https-port=0",
			`--state-dir=${stateOf(folder)}`
		],
		...poolFlags
	], signal);
	return {
		...JSON.parse(readFileSync(join(stateOf(folder), "client.json"), "utf8")),
		bin
	};
}
async function loadLocalImages({ endpoint, token }, id, images, signal) {
	if (images.length === 0) return;
	await run("load the images", [
		findNode(),
		KOBE,
		"load",
		id,
		...images.map((image) => `--image=${image}`)
	], signal, {
		KOBE_ENDPOINT: endpoint,
		KOBE_TOKEN: token
	});
}
const wantsContainers = (runner) => isOn(runner, "containers") || Boolean(runner.input("kubernetes"));
const imagesOf = (runner) => runner.input("load")?.match(/[^\s,]+/g) ?? [];
function poolFlagsOf(runner, endpoint) {
	const values = [
		"pool-file",
		"kubernetes",
		"nodes"
	].flatMap((name) => runner.input(name) ? `--${name}=${runner.input(name)}` : []);
	const flags = [...["strict", "containers"].filter((name) => isOn(runner, name)).map((name) => `--${name}`), ...values];
	if (imagesOf(runner).length > 0 && !wantsContainers(runner)) throw new KobeError("config", "load needs containers", { fix: "set containers to true, or run `kobe load` in a later step" });
	if (endpoint === void 0) return [...flags, runner.input("strict") && !isOn(runner, "strict") ? "--no-strict" : "--strict-by-default"];
	if (flags.length === 0) return flags;
	throw new KobeError("config", `kubernetes, nodes, containers, strict and pool-file are for a Kobe that this step starts, not for ${endpoint}`, { fix: "leave them out; the server's pool decides, with fields such as `backend.embedded.strict: true`" });
}
async function stopLocalKobe(folder) {
	if (existsSync(stateOf(folder))) await run("stop Kobe", [
		commandOf(folder),
		"down",
		"--purge",
		`--state-dir=${stateOf(folder)}`
	]);
}
// action/steps.ts
const LOCAL = "this job";
const REPORTED = "reported";
const CANCELLED_REPORT_MS = 5e3;
const HELD = "lease.json";
const TROUBLE = "trouble.txt";
const LOSS = "loss.txt";
const read = (folder, name) => contentOf(join(folder, name))?.toString() ?? "";
const heldIn = (folder) => JSON.parse(read(folder, HELD) || "null") ?? void 0;
function connect(runner, { target, audience }) {
	return createApi(target.token === void 0 ? {
		...target,
		credentials: runner.credentials(audience)
	} : target, { onRetry(error, _pauseMs, isBrief) {
		if (!isBrief) runner.report("info", `${error.message}; retrying`);
	} });
}
async function lease(runner, given, signal) {
	const folder = given ?? mkdtempSync(join(runner.temporaryFolder ?? tmpdir(), "kobe-"));
	runner.saveFolder(folder);
	mkdirSync(folder, {
		recursive: true,
		mode: 448
	});
	const idleTimeout = runner.input("idle-timeout") ?? "2m";
	const idleTimeoutMs = durationOf("idle-timeout", idleTimeout);
	const waitTimeout = runner.input("wait-timeout");
	const waitTimeoutMs = waitTimeout === void 0 ? void 0 : durationOf("wait-timeout", waitTimeout);
	const keepFor = runner.input("keep-on-failure");
	if (keepFor !== void 0) durationOf("keep-on-failure", keepFor);
	const { target, ...local } = await chooseServer(runner, folder, signal);
	const ending = {
		keepFor,
		failOnNoEffect: isOn(runner, "fail-on-no-effect")
	};
	const settings = {
		target,
		audience: runner.input("audience"),
		...ending,
		idleTimeoutMs,
		jobPid: runner.jobPid
	};
	const api = connect(runner, settings);
	const leftMs = countDown(waitTimeoutMs);
	const pool = runner.input("pool") ?? await onlyPool(api, signal);
	const request = {
		pool,
		ttl: runner.input("ttl"),
		metadata: runner.metadata,
		idleTimeout,
		signal
	};
	const save = (held) => writePrivate(join(folder, HELD), JSON.stringify(held));
	const ask = async (waitTimeoutMs) => {
		const { id } = await requestLease(api, {
			...request,
			...requestSwitches(runner),
			waitTimeoutMs,
			awaited: true
		});
		save({
			...settings,
			id
		});
		return id;
	};
	const bound = await awaitCluster(runner, api, await ask(waitTimeoutMs), {
		signal,
		leftMs,
		ask
	});
	const { id } = bound;
	runner.mask(accessOf(bound).token);
	const isStrict = await isStrictCluster(bound, signal) ?? isMeantToBeStrict(runner, target);
	save({
		...settings,
		id,
		bound,
		isStrict
	});
	const kubeconfig = join(folder, "kubeconfig");
	writePrivate(kubeconfig, bound.kubeconfig);
	spawn(process.execPath, [
		import.meta.filename,
		"keep",
		folder
	], {
		detached: true,
		stdio: "ignore"
	}).unref();
	await loadLocalImages(target, id, imagesOf(runner), signal);
	const variables = {
		...local.variables,
		...leaseVariables(bound, kubeconfig)
	};
	const served = bound.url === void 0 ? {} : {
		url: bound.url,
		host: new URL(bound.url).hostname
	};
	const outputs = {
		kubeconfig,
		"lease-id": id,
		cluster: bound.cluster_name ?? "",
		...served
	};
	runner.publish(folder, {
		...local,
		variables,
		outputs
	});
	runner.report("info", `${id}: cluster ${outputs.cluster} of pool ${pool} is ready`);
	reportWarnings(runner, api, bound);
}
const isMeantToBeStrict = (runner, { source }) => runner.input("strict") ? isOn(runner, "strict") : source === LOCAL && !wantsContainers(runner);
function reportWarnings(runner, api, bound) {
	const warning = templateWarning(bound);
	if (warning !== void 0) runner.report("warning", warning);
	const expiring = credentialWarning(api.target, bound);
	if (expiring !== void 0) runner.report("warning", explain(expiring));
}
function requestSwitches(runner) {
	const progress = logProgress(runner);
	const onRetry = ({ reason, message, why }) => {
		if (reason === "quota_exhausted") progress.show(`waiting - ${message}: ${why}`);
	};
	const waitForQuota = isOn(runner, "wait-for-quota");
	return {
		fresh: isOn(runner, "fresh"),
		waitForQuota,
		...waitForQuota && { onRetry }
	};
}
function durationOf(name, text) {
	const ms = parseDuration(text);
	if (ms !== void 0) return ms;
	throw new KobeError("config", `${name} ${text} is not a duration`, { fix: "use a value such as 90s or 10m" });
}
async function chooseServer(runner, folder, signal) {
	const env = readEnvironment(processEnv());
	const endpoint = runner.input("endpoint") ?? env.endpoint;
	const poolFlags = poolFlagsOf(runner, endpoint);
	if (!runner.input("endpoint") && endpoint !== void 0 && endpoint === processEnv()["KOBE_ACTION_ENDPOINT"]) {
		admitLocal(runner, void 0);
		return { target: omitUndefined({
			endpoint,
			token: env.token,
			source: LOCAL
		}) };
	}
	if (endpoint === void 0) {
		admitLocal(runner, env.token);
		const { endpoint, token, bin } = await startLocalKobe(folder, poolFlags, signal);
		runner.mask(token);
		return {
			target: {
				endpoint,
				token,
				source: LOCAL
			},
			variables: {
				KOBE_ENDPOINT: endpoint,
				KOBE_ACTION_ENDPOINT: endpoint,
				KOBE_TOKEN: token
			},
			path: bin
		};
	}
	return { target: teamServer(runner, endpoint, env) };
}
function teamServer(runner, endpoint, env) {
	if (!/^https?:\/\//.test(endpoint) || !URL.canParse(endpoint)) throw new KobeError("config", `${endpoint} is not an http or https URL`, { fix: "correct the endpoint" });
	const token = runner.input("token") ?? (endpoint === env.endpoint ? env.token : void 0);
	if (token !== void 0) runner.mask(token);
	const ca = runner.input("ca") ?? env.ca;
	return omitUndefined({
		endpoint,
		token,
		ca: ca && parseCertificates(ca.includes("-----BEGIN") ? {
			name: "ca",
			text: ca
		} : readUserFile(ca, { flag: "ca" })),
		source: "the job's settings"
	});
}
function admitLocal(runner, tokenVariable) {
	if (isOn(runner, "require-endpoint")) throw new KobeError("config", "no endpoint is given, and require-endpoint is set", { fix: "set the endpoint, and check the name of the variable or secret that holds it" });
	if (wantsContainers(runner)) return;
	const ignored = [
		(runner.input("token") ?? tokenVariable) && "the token",
		runner.input("ca") && "the CA",
		runner.hasIdToken && "the job's OIDC token"
	].filter(Boolean);
	const unused = ignored.length > 0 ? ` Ignored: ${ignored.join(", ")}.` : "";
	runner.report("warning", `no endpoint is given, so the cluster comes from a Kobe on this machine. Its pods are simulated: no container runs.${unused} Set require-endpoint to make this an error.`);
}
async function onlyPool(api, signal) {
	const names = (await api.call("listPools", {}, { signal })).map(({ name }) => name);
	if (names[0] !== void 0 && names.length === 1) return names[0];
	throw new KobeError("config", "no pool is given", {
		why: `you may use: ${names.join(", ") || "none"}`,
		fix: "name one"
	});
}
async function keep(runner, folder) {
	const held = heldIn(folder);
	if (held?.bound === void 0) return;
	const isWanted = () => existsSync(join(folder, HELD)) && (held.jobPid === void 0 || !isProcessGone(held.jobPid));
	const noteIn = (name) => (error) => {
		if (isWanted()) appendFileSync(join(folder, name), `${new Date().toISOString()} ${explain(error)}\n`);
	};
	const options = {
		idleTimeoutMs: held.idleTimeoutMs,
		onTrouble: noteIn(TROUBLE),
		onEnded: noteIn(LOSS)
	};
	const alive = keepAlive(connect(runner, held), held.bound, options);
	while (isWanted() && !alive.signal.aborted) await setTimeout$1(500);
	alive.stop();
}
async function post(runner, folder) {
	try {
		const held = heldIn(folder);
		if (held !== void 0) await finish(runner, folder, held);
	} finally {
		await stopLocalKobe(folder).finally(() => rmSync(folder, {
			recursive: true,
			force: true,
			maxRetries: 3
		}));
	}
}
async function finish(runner, folder, held) {
	const api = connect(runner, held);
	for (const line of read(folder, TROUBLE).split("\n").filter(Boolean)) runner.report("warning", line);
	const loss = read(folder, LOSS).trim() || await findLoss(runner, api, held);
	const say = (level) => (line) => runner.report(level, line);
	const levels = {
		fail: say("error"),
		warn: say("warning"),
		inform: say("info")
	};
	const { bound, isStrict, failOnNoEffect } = held;
	const told = new Set();
	const failure = loss === void 0 && bound !== void 0 && await reportSimulation(bound, levels, {
		isStrict,
		failOnNoEffect,
		told
	});
	const status = failure && runner.input("job-status") !== "cancelled" ? "failure" : runner.input("job-status");
	const isKept = loss === void 0 && await afterFailure(runner, api, folder, {
		...held,
		status,
		told
	});
	rmSync(join(folder, HELD));
	if (!isKept) await release(runner, api, held.id);
	if (loss !== void 0) throw new KobeError("ended", "the cluster was lost while the job ran", { why: loss });
	if (failure) throw new KobeError("stalled", STRICT_FAILURES[failure]);
}
async function release(runner, api, id) {
	try {
		await releaseAfterForks(api, id);
		runner.report("info", `${id} released`);
	} catch (error) {
		if (!(error instanceof KobeError)) throw error;
		runner.report("warning", `${id} could not be released, and ends at its idle timeout: ${explain(error)}`);
	}
}
async function report(runner, folder, dir, told) {
	const bound = heldIn(folder)?.bound;
	if (bound === void 0) return;
	await reportFailure(bound, dir, (line) => runner.report("info", line), {
		stop: runner.input("job-status") === "cancelled" ? AbortSignal.timeout(CANCELLED_REPORT_MS) : void 0,
		told
	});
	writePrivate(join(folder, REPORTED), "");
}
async function afterFailure(runner, api, folder, job) {
	const { id, bound, keepFor, target, status } = job;
	if (status !== "failure" && status !== "cancelled" || bound === void 0) return false;
	if (!existsSync(join(folder, REPORTED))) await report(runner, folder, runner.reportDir, job.told);
	if (keepFor === void 0 || status === "cancelled") return false;
	const say = (line) => runner.report("warning", line);
	if (target.source !== LOCAL) return await reportKeeping(id, keepLease(api, id, keepFor), say);
	say(`${id} is not kept, because its Kobe ends with the job`);
	return false;
}
async function findLoss(runner, api, { bound, idleTimeoutMs }) {
	if (bound === void 0) return void 0;
	const onTrouble = (error) => {
		if (error.reason === "ReplicaStopped") runner.report("warning", explain(error));
	};
	const alive = keepAlive(api, bound, {
		idleTimeoutMs,
		extend: false,
		onTrouble
	});
	try {
		await alive.check();
		return;
	} catch (error) {
		if (!(error instanceof KobeError)) throw error;
		return explain(error);
	} finally {
		alive.stop();
	}
}
// action/main.ts
guardStandardStreams();
const [command, folder] = process.argv.slice(2);
const runner = processEnv()["GITHUB_ACTIONS"] === "true" ? githubRunner(processEnv()) : gitlabRunner(processEnv());
const cancelled = new AbortController();
try {
	const started = folder ?? runner.savedFolder;
	if (command === "keep" && started !== void 0) await keep(runner, started);
	else if ("INPUT_REPORT-DIR" in processEnv() && started === void 0) for (const each of jobFolders(processEnv())) await report(runner, each, runner.input("report-dir") ?? "kobe-report");
	else if (command !== "lease" && started !== void 0) await post(runner, started);
	else {
		for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => cancelled.abort());
		await lease(runner, folder, cancelled.signal);
	}
} catch (error) {
	if (!(error instanceof KobeError || cancelled.signal.aborted)) throw error;
	runner.report("error", error instanceof KobeError ? explain(error) : "the job was cancelled");
	process.exitCode = 1;
}
export {};
