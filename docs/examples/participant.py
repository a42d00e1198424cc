"""An Assent participant without the SDK: a stock of 100 bolts in SQLite. Usage: participant.py PORT COORDINATORS DATABASE"""
import contextlib, http.server, itertools, json, sqlite3, sys, threading, time, urllib.request

ME, PORT, COORDINATORS, JSON = "stock", int(sys.argv[1]), sys.argv[2].split(","), {"Content-Type": "application/json"}
lock, db = threading.Lock(), sqlite3.connect(sys.argv[3], check_same_thread=False)
db.executescript("""PRAGMA synchronous = EXTRA; PRAGMA locking_mode = EXCLUSIVE; -- Survives power loss. Allows one process.
    CREATE TABLE IF NOT EXISTS branch(id PRIMARY KEY, state DEFAULT 'WORKING', bolts DEFAULT 0, calls DEFAULT 0, term DEFAULT 0)""")

def load_branch(id):  # Creates the branch if it does not exist.
    return list(db.execute("INSERT INTO branch(id) VALUES (?) ON CONFLICT(id) DO UPDATE SET id = id RETURNING state, calls, term", (id,)))[0]

def stock():  # A branch reserves its bolts from its first call, and releases them if it aborts.
    bolts = dict(db.execute("SELECT state, sum(bolts) FROM branch WHERE state <> 'ABORTED' GROUP BY state"))
    return {"free": 100 - sum(bolts.values()), "sold": bolts.get("COMMITTED", 0)}

def reserve(id, quantity):  # The business call. A rejected call that changed nothing returns no Assent-Branch.
    state, calls, _ = load_branch(id)
    problem = {"PREPARED": "branch-prepared", "COMMITTED": "transaction-over", "ABORTED": "transaction-over"}.get(state)
    if problem or not 0 < quantity <= stock()["free"]:
        return 409, {"type": "urn:assent:problem:" + problem} if problem else {"title": "Not enough in stock"}, {}
    db.execute("UPDATE branch SET bolts = bolts + ?, calls = calls + 1 WHERE id = ?", (quantity, id))
    return 200, {}, {"Assent-Branch": f'"{ME}";endpoint="http://127.0.0.1:{PORT}/assent";calls={calls + 1}'}

def handle_message(message, reply=None):  # The stored state determines the reply. The coordinator retries if there is none.
    id, kind, (state, calls, term) = message["transaction"], message["type"], load_branch(message["transaction"])
    member = ME in [p["participant"] for p in message.get("participants", [])]
    if kind == "PREPARE" and message["term"] >= term and state != "COMMITTED":
        yes = state in ("WORKING", "PREPARED") and (message.get("token"), message.get("calls")) == (None, calls)
        state = "PREPARED" if yes or state == "PREPARED" else "ABORTED"  # A prepared branch never aborts on its own.
        reply = {"type": "VOTE", "vote": "YES" if yes else "NO"}
    elif kind == "COMMIT" and member and state in ("PREPARED", "COMMITTED"):
        state, reply = "COMMITTED", {"type": "ACK"}
    elif (kind == "ABORT" or kind == "COMMIT" and not member) and state != "COMMITTED":
        state, reply = "ABORTED", {"type": "ACK"}  # Stored even for an unknown branch: a delayed call or PREPARE may follow.
    db.execute("UPDATE branch SET state = ?, term = max(term, ?) WHERE id = ?", (state, message.get("term", 0), id))
    return reply and {"transaction": id, "branch": ME, **reply}

class Service(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        with lock, db:  # One local transaction, which is durable before the response is sent.
            status, result, headers = 200, stock(), {}
            if "messages" in body:
                result = {"replies": list(filter(None, (handle_message(m) for m in body["messages"] if m["branch"] == ME)))}
            elif "quantity" in body:
                status, result, headers = reserve(self.headers["Assent-Transaction"], body["quantity"])
        self.send_response(status)
        for header in {**JSON, "Connection": "close", **headers}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(json.dumps(result).encode())
    do_GET = do_POST

def poll_outcomes():  # Recovers from lost messages and restarts by looking up unfinished branches at any coordinator.
    for url in itertools.cycle(COORDINATORS):
        time.sleep(1)
        with lock:
            ids = db.execute("SELECT id FROM branch WHERE state IN ('WORKING', 'PREPARED') ORDER BY random() LIMIT 1000").fetchall()
        body = json.dumps({"branches": [{"transaction": id, "branch": ME} for id, in ids]}).encode()
        request = urllib.request.Request(url + "/v1/outcomes/lookup", body, JSON)
        with contextlib.suppress(OSError), urllib.request.urlopen(request, timeout=5) as response:  # On failure, try the next one.
            outcomes = json.load(response)["outcomes"]
            with lock, db:  # On EXPIRED, a branch that has not voted aborts, and a prepared branch stays prepared.
                db.executemany("""UPDATE branch SET state = CASE state WHEN 'WORKING' THEN 'ABORTED' ELSE :outcome END WHERE id = :transaction
                    AND (state = 'WORKING' AND :outcome <> 'PENDING' OR state = 'PREPARED' AND :outcome IN ('COMMITTED', 'ABORTED'))""", outcomes)

threading.Thread(target=poll_outcomes, daemon=True).start()
http.server.ThreadingHTTPServer(("127.0.0.1", PORT), Service).serve_forever()
