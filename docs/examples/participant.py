"""An Assent participant without the SDK: a stock of 100 bolts in SQLite. Usage: participant.py PORT COORDINATORS DATABASE"""
import contextlib, http.server, json, random, re, sqlite3, sys, threading, time, typing, urllib.request

Json = dict[str, typing.Any]
ME, PORT, COORDINATORS, JSON = "stock", int(sys.argv[1]), sys.argv[2].split(","), {"Content-Type": "application/json"}
ENDPOINT, is_id = f"http://127.0.0.1:{PORT}/assent", re.compile("[0-9a-v]{40}").fullmatch
lock, db = threading.Lock(), sqlite3.connect(sys.argv[3], check_same_thread=False)
db.executescript("""PRAGMA synchronous = EXTRA; PRAGMA locking_mode = EXCLUSIVE; -- Survives power loss. Allows one process.
    CREATE TABLE IF NOT EXISTS branch(id PRIMARY KEY, state DEFAULT 'WORKING', bolts DEFAULT 0, calls DEFAULT 0, term DEFAULT 0)""")

def call_coordinator(path: str, body: Json, field: str) -> typing.Any:  # Returns one field of the response, or None.
    for url in random.sample(COORDINATORS, len(COORDINATORS)):
        request = urllib.request.Request(url + path, json.dumps(body).encode(), JSON)
        with contextlib.suppress(Exception), urllib.request.urlopen(request, timeout=5) as response:  # On any failure, try the next.
            return json.load(response)[field]

def load_branch(id: str) -> tuple[str, int, int]:  # Creates the branch if it does not exist.
    return tuple(*db.execute("INSERT INTO branch(id) VALUES (?) ON CONFLICT(id) DO UPDATE SET id = id RETURNING state, calls, term", (id,)))

def stock() -> dict[str, int]:  # A branch reserves its bolts from its first call, and releases them if it aborts.
    bolts = dict(db.execute("SELECT state, sum(bolts) FROM branch WHERE state <> 'ABORTED' GROUP BY state"))
    return {"free": 100 - sum(bolts.values()), "sold": bolts.get("COMMITTED", 0)}

def reserve(id: str, quantity: int) -> tuple[int, Json, str]:  # The business call. A rejected call returns no Assent-Branch.
    state, calls, _ = load_branch(id)
    problem = {"PREPARED": "branch-prepared", "COMMITTED": "transaction-over", "ABORTED": "transaction-over"}.get(state)
    if problem or not 0 < quantity <= stock()["free"]:
        return 409, {"type": "urn:assent:problem:" + problem} if problem else {"title": "Not enough in stock"}, ""
    if not call_coordinator(f"/v1/transactions/{id}/branches", {"participant": ME, "endpoint": ENDPOINT, "calls": 0}, "participant"):
        return 503, {"title": "Cannot enlist: the transaction is not active, or no coordinator accepted the request"}, ""
    db.execute("UPDATE branch SET bolts = bolts + ?, calls = calls + 1 WHERE id = ?", (quantity, id))
    return 200, {}, f'Assent-Branch: "{ME}";endpoint="{ENDPOINT}";calls={calls + 1}\r\n'

def handle_message(message: Json) -> Json:  # The stored state determines the reply. The coordinator retries if there is none.
    id, kind, (state, calls, term) = message["transaction"], message["type"], load_branch(message["transaction"])
    member, reply = ME in [p["participant"] for p in message.get("participants", [])], {}
    if kind == "PREPARE" and message["term"] >= term and state != "COMMITTED":  # A prepared branch never aborts on its own.
        yes = state in ("WORKING", "PREPARED") and calls > 0 and (message.get("token"), message.get("calls")) == (None, calls)
        state, reply = "PREPARED" if yes or state == "PREPARED" else "ABORTED", {"type": "VOTE", "vote": "YES" if yes else "NO"}
    elif kind == "COMMIT" and member and state in ("PREPARED", "COMMITTED"):  # An unknown branch is never acknowledged.
        state, reply = "COMMITTED", {"type": "ACK"}
    elif (kind == "ABORT" or kind == "COMMIT" and not member) and state != "COMMITTED":
        state, reply = "ABORTED", {"type": "ACK"}  # Stored even for an unknown branch: a delayed call or PREPARE may follow.
    db.execute("UPDATE branch SET state = ?, term = max(term, ?) WHERE id = ?", (state, message.get("term") or 0, id))
    return reply and {"transaction": id, "branch": ME, **reply}

class Service(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:  # An exception, as for a body that is not JSON, rolls back and closes the connection.
        chunks, length = iter(lambda: self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2], b""), self.headers["Content-Length"]
        body = json.loads((b"".join(chunks) if "Transfer-Encoding" in self.headers else self.rfile.read(int(length or 0))) or "{}")
        with lock, db:  # One local transaction, which is durable before the response is sent.
            status, result, header = (200, Json(stock()), "") if self.command == "GET" else (400, {"title": "Invalid ID or body"}, "")
            if self.path == "/assent" and "messages" in body:
                status, result = 200, {"replies": [r for m in body["messages"] if m["branch"] == ME and is_id(m["transaction"]) and (r := handle_message(m))]}
            elif is_id(id := self.headers.get("Assent-Transaction", "")) and type(body.get("quantity")) is int:
                status, result, header = reserve(id, body["quantity"])
        self.wfile.write(f"HTTP/1.0 {status} \r\nContent-Type: application/json\r\nConnection: close\r\n{header}\r\n{json.dumps(result)}".encode())
    do_GET = do_POST

threading.Thread(target=http.server.ThreadingHTTPServer(("127.0.0.1", PORT), Service).serve_forever, daemon=True).start()
while True:  # Recovers from lost messages and restarts. This is the main thread, so the service cannot outlive its recovery.
    time.sleep(1)
    with lock:
        ids = db.execute("SELECT id FROM branch WHERE state IN ('WORKING', 'PREPARED') AND calls > 0 ORDER BY random() LIMIT 1000").fetchall()
    outcomes = call_coordinator("/v1/outcomes/lookup", {"branches": [{"transaction": id, "branch": ME} for id, in ids]}, "outcomes")
    with lock, db:  # On EXPIRED, a branch that has not voted aborts, and a prepared branch stays prepared.
        db.executemany("""UPDATE branch SET state = CASE state WHEN 'WORKING' THEN 'ABORTED' ELSE :outcome END WHERE id = :transaction
            AND (state = 'WORKING' AND :outcome <> 'PENDING' OR state = 'PREPARED' AND :outcome IN ('COMMITTED', 'ABORTED'))""", outcomes or [])
