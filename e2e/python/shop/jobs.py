"""The job that the manual's production worker imports."""

import multiprocessing
import sys
import time

from django.db import models
from replicated_log import Delivery, PermanentError


class Receipt(models.Model):
    seq = models.IntegerField(primary_key=True)


def send_receipt(delivery: Delivery) -> None:
    if delivery["message"] == "fail":
        raise PermanentError("no such customer")
    if delivery["message"] == "wait":
        print("waiting", flush=True)
        sys.stdin.read()
    if delivery["message"] == "pool":
        # As with the default method of Python 3.14, the new process imports the program.
        with multiprocessing.get_context("spawn").Pool(1) as pool:
            pool.apply(abs, (1,))
    if delivery["message"] == "fork":
        with multiprocessing.get_context("fork").Pool(1) as pool:  # Its exit terminates the busy process.
            pool.apply_async(time.sleep, (100,)).wait(0.5)
    Receipt.objects.get_or_create(seq=delivery["seq"])
