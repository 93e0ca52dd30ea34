using Throttle.AspNetCore.Endpoints;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>The initial value of a property is known if it is a constant, and no constructor runs for that.</summary>
public sealed class InitialValueTests
{
    [Fact]
    public void Constant_OfAProperty_IsTheValueOfAnInstance()
    {
        var instance = new Constants("name");

        Assert.All(
            typeof(Constants).GetProperties(),
            property => Assert.Equal(new(IsComputed: false, property.GetValue(instance)), InitialValue.Of(property)));
    }

    [Fact]
    public void Value_ThatCodeComputes_IsUnknown() => Assert.All(
        typeof(Computations).GetProperties(), property => Assert.Equal(new(IsComputed: true, Value: null), InitialValue.Of(property)));

    private class Inherited<T>
    {
        public int OfBase { get; set; } = 9;

        public T? Generic { get; set; }
    }

    private sealed class Constants : Inherited<string>
    {
        private int _size = 20;

        public Constants(string name)
        {
            Kind = name ?? throw new ArgumentNullException(nameof(name));
            Assigned = 3;
        }

        public int Small { get; set; } = 1;

        public int Negative { get; init; } = -100;

        public long Wide { get; set; } = 70_000;

        public long? Huge { get; set; } = long.MaxValue;

        public int? Optional { get; set; } = -1;

        public int? Unset { get; set; }

        public bool Flag { get; set; } = true;

        public DayOfWeek? Day { get; set; } = DayOfWeek.Friday;

        public double Ratio { get; set; } = 1.5;

        public float Share { get; set; } = 0.25f;

        public decimal Price { get; set; } = 10m;

        public char Letter { get; set; } = 'a';

        public string Text { get; set; } = "all";

        public string Empty { get; set; } = string.Empty;

        public string Late { get; set; } = null!;

        public int Assigned { get; set; }

        public int Size
        {
            get => _size;
            set => _size = Math.Min(value, 50);
        }

        private string Kind { get; }
    }

    private sealed class Computations
    {
        public Computations(string user)
        {
            User = user;
            Twice = 2;
            Reset();
            if (user.Length > 0)
            {
                Sometimes = 2;
            }
        }

        public string User { get; set; }

        public int Twice { get; set; } = 1;

        public int Sometimes { get; set; }

        public int Either { get; set; } = Environment.Is64BitProcess ? 20 : 30;

        public Guid Fresh { get; set; } = Guid.NewGuid();

        public TicketId Wrapped { get; set; } = new(1);

        public int OfHelper { get; set; } = 1;

        public int Derived => Twice + 1;

        private void Reset() => OfHelper = 2;
    }
}
