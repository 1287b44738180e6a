# The same as exchange.ts, on Open MPI.
import json, math, sys, time
from array import array
from mpi4py import MPI

sizes, seconds = json.loads(sys.argv[1])
comm = MPI.COMM_WORLD
rank, size = comm.Get_rank(), comm.Get_size()
figures = {}


def timed(name, length, turn):
    turns = math.ceil(5e6 / (length + 1e5))
    batches = []
    until = time.perf_counter() + seconds
    while True:
        began = time.perf_counter()
        for _ in range(turns):
            turn()
        comm.Barrier()
        batches.append((time.perf_counter() - began) * 1e6 / turns)
        if not comm.bcast(time.perf_counter() < until):
            break
    warm = sorted(batches[len(batches) // 2 :])
    figures[name] = warm[len(warm) // 2]


for length in sizes:
    data = array("B", [1]) * length
    into = array("B", [1]) * length

    def exchange():
        if rank == 0:
            comm.Send(data, 1)
        comm.Recv(into, source=1 - rank)
        if rank == 1:
            comm.Send(data, 0)

    if size == 2:
        timed(f"round trip of {length} bytes", length, exchange)
    if length >= 8:
        numbers = array("d", [1]) * (length // 8)
        result = numbers * 1
        parts = numbers * size
        timed(f"allreduce of {length} bytes", length, lambda: comm.Allreduce(numbers, result, op=MPI.SUM))
        timed(f"broadcast of {length} bytes", length, lambda: comm.Bcast(numbers))
        timed(f"allgather of {length} bytes", length * size, lambda: comm.Allgather(numbers, parts))
timed("barrier", 0, comm.Barrier)
if rank == 0:
    print(json.dumps(figures))
