#!/usr/bin/env python3
"""A naive message log that speaks the lab's protocol; see ../PROTOCOL.md.

Bodies are appended to files. The queues and the index are kept in memory, so the store cannot be
reopened. One thread handles all requests, so a read from the disk delays the puts.
"""
import collections, contextlib, json, os, select, struct, threading, time

HEADER = struct.Struct(">IBBHIIqqqq")
Frame = collections.namedtuple("Frame", "op flags count queue id offset position payload", defaults=[0] * 6 + [b""])
OPEN, PUT, GET, QUERY, HOLD, RELEASE, DELETE, BACKLOG, ARRIVED, DESTROYED = 1, 2, 3, 4, 5, 6, 7, 9, 16, 17
FAILED, NO_WAIT, DELAYED = 1, 2, 4
output = bytearray()


def send(frame, began):
    now = time.monotonic_ns()
    output.extend(HEADER.pack(len(frame.payload), *frame[:-1], now - began, now) + frame.payload)


class Store:
    """Each method that handles a request returns the fields of its reply."""

    def __init__(self):
        self.files, self.start, self.end = {}, 0, 0  # descriptors by number; positions in the log
        self.queues = collections.defaultdict(list)  # of (tag, position, length)
        self.delayed = collections.deque()  # of (due time, number of the file, message)
        self.index, self.held, self.flushed = {}, {}, 0

    def open(self, request):
        setup = json.loads(request.payload)
        if setup.get("settings"):
            raise ValueError("this store has no settings")
        self.dir, self.sync, self.file_bytes = setup["dir"], setup["sync"], setup["file_bytes"]
        durability = "on disk when acknowledged" if self.sync else "flushed every 500ms"
        threading.Thread(target=self.flush, daemon=True).start()
        return {"payload": json.dumps({"store": "example", "durability": durability + "; cannot be reopened", "backlog": True}).encode()}

    def put(self, request):
        data, at = request.payload, 0
        if len(data) > self.file_bytes - self.end % self.file_bytes:
            self.end += -self.end % self.file_bytes  # a put does not span files
        number, first = self.end // self.file_bytes, {"offset": len(self.queues[request.queue]), "position": self.end}
        if number not in self.files:
            self.files[number] = os.open(f"{self.dir}/{number}", os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o666)
        os.pwrite(self.files[number], data, self.end % self.file_bytes)
        if self.sync and not request.flags & NO_WAIT:
            os.fsync(self.files[number])
        for _ in range(request.count):
            key_bytes, tag_bytes, length = struct.unpack_from(">BBI", data, at)
            tag_at = at + 6 + key_bytes
            key, tag, at = data[at + 6 : tag_at], data[tag_at : tag_at + tag_bytes], tag_at + tag_bytes + length
            message = request.queue, key, (tag, self.end + at - length, length)
            if request.flags & DELAYED:
                self.delayed.append((time.monotonic() + 1, number, message))
            else:
                self.enqueue(*message)
        self.end += len(data)
        return first

    def enqueue(self, queue, key, entry):
        self.index[key] = queue, len(self.queues[queue])
        self.queues[queue].append(entry)
        send(Frame(ARRIVED, queue=queue, offset=len(self.queues[queue])), time.monotonic_ns())

    def read(self, queue, offset, count, tags=None):
        entries, records = self.queues[queue], []
        while offset < len(entries) and len(records) < count:
            tag, position, length = entries[offset]
            if position >= self.start and (not tags or tag in tags):
                body = os.pread(self.files[position // self.file_bytes], length, position % self.file_bytes)
                records.append(struct.pack(">qI", offset, length) + body)
            offset += 1
        return {"count": len(records), "offset": offset, "payload": b"".join(records)}

    def get(self, request):
        return self.read(request.queue, request.offset, request.count, request.payload and request.payload.split(b"||"))

    def query(self, request):
        queue, offset = self.index[request.payload]
        return self.read(queue, offset, 1) if self.queues[queue][offset][1] >= self.start else {}

    def hold(self, request):
        self.held[request.id] = request.position // self.file_bytes

    def release(self, request):
        del self.held[request.id]

    def delete(self, request):
        began, number = time.monotonic_ns(), self.start // self.file_bytes
        in_use = number in self.held.values() or self.delayed and self.delayed[0][1] == number
        if self.start < request.position and len(self.files) > 1 and not in_use:
            os.unlink(f"{self.dir}/{number}")
            os.close(self.files.pop(number))
            send(Frame(DESTROYED, position=self.start), began)
            self.start += self.file_bytes
        return {"position": self.start}

    def backlog(self, request):
        return {"position": self.end - self.flushed}

    def flush(self):
        while True:
            time.sleep(0.5)
            end = self.end
            for file in list(self.files.values()):
                with contextlib.suppress(OSError):  # the file may have been deleted
                    os.fsync(file)
            self.flushed = end

    def deliver(self):
        while self.delayed and self.delayed[0][0] <= time.monotonic():
            self.enqueue(*self.delayed.popleft()[2])


def main():
    store, received = Store(), b""
    handlers = {OPEN: store.open, PUT: store.put, GET: store.get, QUERY: store.query,
                HOLD: store.hold, RELEASE: store.release, DELETE: store.delete, BACKLOG: store.backlog}
    while True:
        if select.select([0], [], [], 0.01)[0]:
            chunk = os.read(0, 1 << 16)
            if not chunk:
                return
            received += chunk
        while len(received) >= (size := HEADER.size + int.from_bytes(received[:4], "big")):
            request, received = Frame(*HEADER.unpack_from(received)[1:8], received[HEADER.size : size]), received[size:]
            began = time.monotonic_ns()
            try:
                fields = handlers[request.op](request) or {}
            except (OSError, KeyError, ValueError) as error:
                fields = {"flags": FAILED, "payload": repr(error).encode()}
            send(Frame(request.op, queue=request.queue, id=request.id, **fields), began)
        store.deliver()
        while output:
            del output[: os.write(1, output)]


main()
