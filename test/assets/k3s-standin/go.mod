module kobe/k3s-standin

go 1.27
