

# The protocol with loadgen; nothing below depends on the library.
import asyncio, json, os, platform, struct, sys, time


def encode(reply):
    """Return a reply in RESP, for loadgen to check. Long strings are cut."""
    if reply is None:
        return b"$-1\r\n"
    if isinstance(reply, (bytes, str)):
        start = (reply.encode() if isinstance(reply, str) else reply)[:64]
        return b"$%d\r\n%s\r\n" % (len(start), start)
    if isinstance(reply, dict):
        reply = [part for pair in reply.items() for part in pair]
    if isinstance(reply, (list, tuple, set)):
        return b"*%d\r\n%s" % (len(reply), b"".join(map(encode, reply)))
    return b":%d\r\n" % reply


class ServerError(Exception):
    """An error that the server answered with, such as "ERR unknown command"."""


class Refusal(Exception):
    """The library cannot do what the user asks for."""


async def serve():
    answers = os.dup(1)
    os.dup2(2, 1)  # what a library prints must not mix with the answers

    def greet(**greeting):
        os.write(answers, json.dumps({"version": 1, **greeting}).encode() + b"\n")

    settings = json.loads(sys.stdin.buffer.readline())
    try:
        client, library, *follows = await connect(settings)
    except Refusal as refusal:
        return greet(refused=str(refusal))
    greet(library=library, runtime="Python " + platform.python_version(), replies=True, follows=follows[0] if follows else None)
    loop, now, inbox, outbox, running = asyncio.get_running_loop(), time.monotonic_ns, bytearray(), bytearray(), set()

    async def answer(number, words, key, write):
        taken, marks, ending, reply, text = now(), [0, 0, 0], 0, None, b""  # marks: when written, when answered, times written
        try:
            reply = await call(client, words, key, write, marks) if words else b""
            ending = 1 if reply is None else 0
            if words and settings.get("replies"):
                text = encode(reply)
        except ServerError as error:
            ending, reply = 2, str(error)
        except TimeoutError as error:
            ending, reply = 3, str(error)
        except Exception as error:  # the server may have run the command
            ending, reply = 4, f"{type(error).__name__}: {error}"
        if ending > 1:
            text = reply.encode()[:4096]
        size = len(reply) if isinstance(reply, (bytes, str)) else 0
        if not outbox:
            loop.call_soon(flush)
        outbox.extend(struct.pack("<IIBBHIqqqq", 44 + len(text), number, ending, min(marks[2], 255), 0, size, taken, *marks[:2], now()) + text)

    def flush():
        os.write(answers, outbox)
        outbox.clear()

    def read():
        data = os.read(0, 1 << 20)
        if not data:
            os._exit(0)  # loadgen has ended
        inbox.extend(data)
        at = 0
        while len(inbox) >= at + 4 and len(inbox) >= (end := at + 4 + int.from_bytes(inbox[at:at + 4], "little")):
            number, due, write, key, count = struct.unpack_from("<IqBBH", inbox, at + 4)
            words, at = [], at + 20
            for _ in range(count):
                size, = struct.unpack_from("<I", inbox, at)
                words.append(bytes(inbox[at + 4:at + 4 + size]))
                at += 4 + size
            at = end
            running.add(task := loop.create_task(answer(number, words, key, bool(write))))
            task.add_done_callback(running.discard)
        del inbox[:at]

    loop.add_reader(0, read)
    await asyncio.Event().wait()


asyncio.run(serve())
