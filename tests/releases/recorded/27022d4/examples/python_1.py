import leasehold

with leasehold.worker("--allow-command=make") as queue:
    task = queue.submit(["make", "--version"], name="build", timeout="2h", max_failures=3)
    task = queue.wait(task)
    print(task["status"], queue.log("build"))
