"""Puts mutations to tests, many at a time: a run that passes speaks for all that were on, and one
that fails is made again with either half of them. How many are on together follows from how often
those are noticed that as many tests have let pass: at first one, in the end hundreds."""
import collections
import itertools
import queue
import random
import sys
import threading
import time

NOTICED_A_RUN = 0.5  # what is to be expected of one
TOGETHER_MAX = 1000
PROGRESS_SECONDS = 30


class Trial:
    def __init__(self, left, say, cores, threads):
        self.left, self.say, self.cores, self.threads = left, say, cores, threads
        self.lock = threading.Lock()
        self.passes = collections.Counter()  # by mutation
        self.tried, self.noticed = collections.Counter(), collections.Counter()  # by age
        self.chance = random.Random(1)

    def take_as_passed(self, tests):
        """By an earlier trial."""
        for test in tests:
            self.passes.update(test.comes_by & self.left.keys())

    def age(self, number):
        return self.passes[number].bit_length()

    def expected(self, number):
        age = self.age(number)
        return (self.noticed[age] + 2) / (self.tried[age] + 4 ** (age + 1))

    def groups_for(self, test):
        with self.lock:
            numbers = sorted(test.comes_by & self.left.keys())
            self.chance.shuffle(numbers)  # neighbours hide each other, or fail only together
            numbers.sort(key=self.age)
            groups, expected = [], NOTICED_A_RUN
            for number in numbers:
                if expected >= NOTICED_A_RUN or len(groups[-1]) == TOGETHER_MAX:
                    groups.append([])
                    expected = 0
                groups[-1].append(number)
                expected += self.expected(number)
        return groups

    def run(self, test, numbers):
        """The run, and those that were still left when it had its core."""
        self.cores.acquire()
        still = [number for number in numbers if number in self.left]
        if numbers and not still:
            self.cores.release()
            return None, []
        return test.run(self.cores, still), still

    def count(self, test, numbers, is_noticed):
        with self.lock:
            for number in numbers:
                self.tried[self.age(number)] += 1
                self.noticed[self.age(number)] += is_noticed
                self.passes[number] += 1
                if is_noticed and number in self.left:
                    self.say(self.left.pop(number), f"noticed by {test.name}")

    def is_sure(self, test, run, numbers):
        if test.is_steady(run):
            return True
        if not self.run(test, ())[0].has_passed:
            return False
        again = self.run(test, numbers)[0]
        return again is not None and not again.has_passed

    def fails(self, test, numbers, is_known=False):
        """Whether the test fails with them; if so, those that it fails with alone are noticed."""
        if not is_known or len(numbers) == 1:
            run, numbers = self.run(test, numbers)
            if run is None:
                return True  # for all that is known: another test has had them meanwhile
            if run.has_passed:
                # One that is on can keep it from coming by another one.
                hidden = [number for number in numbers if not run.reached[number]]
                self.count(test, set(numbers) - set(hidden), False)
                if 0 < len(hidden) < len(numbers):
                    self.fails(test, hidden)
                return False
            if len(numbers) == 1:
                self.count(test, numbers, self.is_sure(test, run, numbers))
                return True
        half = len(numbers) // 2
        self.fails(test, numbers[half:], is_known=not self.fails(test, numbers[:half]))
        return True

    def hold(self, tests):
        """Each of them with all that are left when its turn comes."""
        turns = queue.Queue(1)

        def work():
            for test, numbers in iter(turns.get, None):
                self.fails(test, numbers)

        workers = [threading.Thread(target=work, daemon=True) for _ in range(self.threads)]
        for worker in workers:
            worker.start()
        shown = time.monotonic()
        for at, test in enumerate(tests):
            for numbers in self.groups_for(test):
                turns.put((test, numbers))
            if time.monotonic() > shown + PROGRESS_SECONDS:
                shown = time.monotonic()
                print(f"mutants: {len(self.left)} are left after {at} of {len(tests)} tests, at "
                      f"{test.name} ({test.cpu_seconds:.3f} s)", file=sys.stderr, flush=True)
        for end in itertools.repeat(None, len(workers)):
            turns.put(end)
        for worker in workers:
            worker.join()
