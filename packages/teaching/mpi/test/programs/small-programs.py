# The same programs as small-programs.ts, on Open MPI.
import json
from mpi4py import MPI

comm = MPI.COMM_WORLD
rank, size = comm.Get_rank(), comm.Get_size()
right, left = (rank + 1) % size, (rank - 1 + size) % size
join = MPI.Op.Create(lambda lower, upper, _=None: lower + upper, commute=False)
multiply = MPI.PROD
letter = chr(97 + rank)


def token():
    if rank == 0:
        comm.send([0], right)
    data = comm.recv(source=left)
    if rank != 0:
        comm.send(data + [rank], right)
    return data


def tags():
    for tag in (1, 2, 3):
        comm.send(tag * 10 + rank, right, tag)
    return [comm.recv(source=left, tag=tag) for tag in (3, 1, 2)]


def any_source():
    if rank > 0:
        comm.send(rank, 0)
        return None
    return sorted(comm.recv() for _ in range(size - 1))


def split():
    half = comm.Split(rank % 2, -rank)
    return [half.Get_rank(), half.allgather(rank)]


programs = {
    "around a ring": lambda: comm.sendrecv(f"from {rank}", right, source=left),
    "a token that grows": token,
    "by tags, out of order": tags,
   "from any source": any_source,
    "broadcast": lambda: comm.bcast({"from": 1} if rank == 1 else None, 1),
    "scatter": lambda: comm.scatter([i * i for i in range(size)] if rank == 0 else None),
    "gather": lambda: comm.gather(letter, size - 1),
    "reduce in the order of the ranks": lambda: comm.reduce(letter, join, 0),
    "allreduce": lambda: comm.allreduce(rank + 1, multiply),
    "scan": lambda: comm.scan(letter, join),
    "split": split,
}
everything = {name: comm.gather(program()) for name, program in programs.items()}
if rank == 0:
    print(json.dumps(everything))
