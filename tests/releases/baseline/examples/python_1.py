import leasehold
queue = leasehold.local()
task = queue.submit(["echo", "hello"], name="greeting", timeout="1m")
print(queue.wait(task)["status"])
print(queue.log(task))
