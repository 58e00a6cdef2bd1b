sweep = queue.submit_batch(
    ["python", "train.py", "--lr", "{lr}", "--seed", "{seed}"],
    each={"lr": [0.1, 0.01], "seed": range(30)},
    name="sweep",
    max_parallel=4,
    halt_after=5,
)
print(queue.wait(sweep)["counts"])
for task in queue.list("failed", batch=sweep):
    print(task["batch"] and task["batch"]["parameters"], task["reason"])
print(queue.results(sweep, sort="-acc", limit=3))
queue.retry(sweep)
