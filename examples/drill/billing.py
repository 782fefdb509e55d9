"""Bills each order once, with a line in a file. It uses Apache's gRPC SDK: pip install rocketmq-python-client==5.1.2"""

import os
import time
from pathlib import Path

import rocketmq  # type: ignore[import-not-found]


def main() -> None:
    os.environ["GRPC_DEFAULT_SSL_ROOTS_FILE_PATH"] = os.environ["CAFMQ_AUTHORITY"]
    rocketmq.v5.util.Misc._Misc__LOCAL_IP = "127.0.0.1"  # else the SDK looks for a route to a public address
    user = rocketmq.Credentials(os.environ["CAFMQ_ACCESS_KEY"], os.environ["CAFMQ_SECRET_KEY"])
    config = rocketmq.ClientConfiguration(os.environ["CAFMQ_GRPC_ENDPOINT"], user)
    consumer = rocketmq.SimpleConsumer(config, "billing", {"orders": rocketmq.FilterExpression()}, 1, tls_enable=True)
    consumer.startup()

    path = Path(os.environ["CAFMQ_DRILL_DIR"]) / "bills.txt"
    with path.open("a") as bills:
        billed = set(path.read_text().splitlines())
        print("started with", len(billed), "bills", flush=True)
        while True:
            try:
                for message in consumer.receive(16, 10) or []:
                    order = message.body.decode()
                    if order not in billed:
                        print(order, file=bills, flush=True)
                        billed.add(order)
                    consumer.ack(message)
            except Exception as problem:  # a message that is not acknowledged comes again
                print("a call failed:", problem, flush=True)
                time.sleep(0.5)


if __name__ == "__main__":
    main()
