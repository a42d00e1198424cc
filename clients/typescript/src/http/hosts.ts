import { BlockList, isIP } from "node:net";
import { UsageError } from "../api/errors.js";

const LOOPBACK = ["127.0.0.0/8", "::1", "localhost"];
const SYNTAX =
    "Use host names, patterns with *, IP addresses, or ranges such as 10.1.0.0/16, each with an optional :port.";
/** A host or a bracketed IPv6 address, with an optional port. An IPv6 address without brackets has no port. */
const HOST_AND_PORT = /^(?:([^:]+)|\[(.*:.*)\])(?::(\d{1,5}))?$/;

type HostRule = (host: string) => boolean;

/** The hosts that take part in transactions and sagas. Names are compared as written, and never resolved. */
export class PropagationHosts {
    /** Whether the application has listed its hosts. Otherwise only loopback takes part. */
    readonly declared: boolean;
    private readonly entries: { matches: HostRule; port: number | undefined }[];

    constructor(option: string | readonly string[] = []) {
        const texts: unknown = typeof option === "string" ? option.split(",") : option;
        if (!Array.isArray(texts) || !texts.every((text) => typeof text === "string"))
            throw new UsageError("propagationHosts must be an array of strings, or one string with commas.");
        const listed = texts.map((text) => text.trim().toLowerCase()).filter(Boolean);
        this.declared = listed.length > 0;
        this.entries = (this.declared ? listed : LOOPBACK).map((text, index) => {
            const [, name, address, port] = HOST_AND_PORT.exec(text) ?? [];
            const matches = ruleOf(name ?? address ?? text);
            // The entry is not quoted, because a URL in its place can contain a password.
            if (!matches || Number(port) > 65_535)
                throw new UsageError(`Entry ${index + 1} of propagationHosts is invalid. ${SYNTAX}`);
            return { matches, port: port === undefined ? undefined : Number(port) };
        });
    }

    includes({ hostname, port, protocol }: URL): boolean {
        const host = hostname.replace(/^\[|[\].]$/g, "");
        const actual = Number(port || (protocol === "https:" ? 443 : 80));
        return this.entries.some((entry) => entry.matches(host) && (entry.port ?? actual) === actual);
    }
}

function ruleOf(text: string): HostRule | undefined {
    const [, address = "", prefix] = /^([\da-f:.]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
    if (isIP(address)) return rangeOf(address, prefix);
    if (!/^[\w.*-]+$/.test(text)) return undefined;
    if (text === "*") return () => true;
    const source = (part: string, wildcard: string) => part.replaceAll(".", "\\.").replaceAll("*", wildcard);
    // A wildcard in the last label must not span dots: "bank-*" would match bank-x.example.com, in any domain.
    const lastLabel = text.lastIndexOf(".") + 1;
    const numeric = /^[\d.*]+$/.test(text) && text.includes("*");
    const pattern = new RegExp(
        `^${source(text.slice(0, lastLabel), ".*")}${source(text.slice(lastLabel), numeric ? ".*" : "[^.]*")}$`,
    );
    return (host) => pattern.test(host) && (!numeric || isIP(host) === 4);
}

function rangeOf(address: string, prefix: string | undefined): HostRule | undefined {
    const familyOf = (text: string) => (isIP(text) === 4 ? "ipv4" : "ipv6");
    const family = familyOf(address);
    const bits = family === "ipv4" ? 32 : 128;
    if (Number(prefix) > bits) return undefined;
    const range = new BlockList();
    range.addSubnet(address, Number(prefix ?? bits), family);
    // BlockList would also find an IPv4 address in an IPv6 range such as ::/0.
    return (host) => isIP(host) >= isIP(address) && range.check(host, familyOf(host));
}
